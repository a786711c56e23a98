name: Set up lilyq
description: >
  Puts lilyq in PATH for the steps that follow. A release is downloaded. Any other commit is
  built once and cached, which needs a runner with Debian or Ubuntu.

runs:
  using: composite
  steps:
    - id: download
      shell: bash
      run: '"$GITHUB_ACTION_PATH/setup" download'
      env:
        ACTION_REPOSITORY: ${{ github.action_repository }}
        ACTION_REF: ${{ github.action_ref }}
    - id: cache
      if: steps.download.outputs.cache-key
      uses: actions/cache/restore@v4
      with:
        path: ${{ runner.temp }}/lilyq
        key: ${{ steps.download.outputs.cache-key }}
    - if: steps.download.outputs.cache-key
      shell: bash
      run: '"$GITHUB_ACTION_PATH/setup" build'
    # Saved at once: actions/cache would save nothing when a later step of the job fails.
    - if: steps.download.outputs.cache-key && steps.cache.outputs.cache-hit != 'true'
      uses: actions/cache/save@v4
      with:
        path: ${{ runner.temp }}/lilyq
        key: ${{ steps.download.outputs.cache-key }}
