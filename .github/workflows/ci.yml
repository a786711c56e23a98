# Runs a command of tests/README.md, such as .ci/run, for the other workflows.
name: CI

on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    name: ${{ inputs.command }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      # Without an init process, a stopped broker would remain as a zombie. Debian's other
      # versions of RabbitMQ run in a mount namespace, which takes privileges.
      options: --init --privileged
    steps:
      # The comparisons build the last release from the history.
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: sh -c "$COMMAND"
        env:
          COMMAND: ${{ inputs.command }}
