# Attaches the archives of `make dist` to the release of a tag such as v1.0.0, once
# `.ci/run full` has passed on that commit.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

jobs:
  full:
    uses: ./.github/workflows/ci.yml
    with:
      command: .ci/run full

  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container: debian:13
    steps:
      - uses: actions/checkout@v4
      - name: Check that the tag is the version
        run: grep -xF "#define LILYQ_VERSION \"${GITHUB_REF_NAME#v}\"" lib/lilyq.h
      # No system can update the libraries that are linked.
      - name: Install the latest packages
        run: apt-get update && apt-get upgrade -y && .mk/packages make
      - run: make check-dist
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runner }}
          path: build/dist/*.tar.gz
          if-no-files-found: error

  publish:
    needs: [full, build]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - run: sha256sum lilyq-*.tar.gz >SHA256SUMS
      - name: Attach the archives, and create the release if the tag has none
        run: |
          if gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1; then
            gh release upload "$GITHUB_REF_NAME" --clobber lilyq-*.tar.gz SHA256SUMS
          else
            gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes \
              lilyq-*.tar.gz SHA256SUMS
          fi
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
