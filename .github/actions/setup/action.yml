name: Set up lilyq
description: Builds lilyq on a runner with Debian or Ubuntu, for the steps that follow

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        cd "$GITHUB_ACTION_PATH/../../.."
        .mk/packages make
        make deps
        make -j"$(nproc)" install PREFIX="$RUNNER_TEMP/lilyq"
        echo "$RUNNER_TEMP/lilyq/bin" >>"$GITHUB_PATH"
