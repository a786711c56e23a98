# Runs the full tier each night, and beside it the tests that neither tier has.
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  full:
    uses: ./.github/workflows/ci.yml
    with:
      command: .ci/run full

  further:
    strategy:
      fail-fast: false
      matrix:
        target:
          - check-slow
          - check-faults
          - check-hazards
          - check-frameworks
          - check-hooks
          - check-packaging
          - coverage
    uses: ./.github/workflows/ci.yml
    with:
      command: make ${{ matrix.target }}
