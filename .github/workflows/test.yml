# Pull requests run the fast stages, and main runs all stages. The proofs (long tests) run every week, one job per
# group.
name: Test
"on":
  pull_request: {}
  push:
    branches: [main]
  schedule:
    - cron: 17 2 * * 6
  workflow_dispatch: {}
permissions:
  contents: read
concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  choose:
    runs-on: ubuntu-24.04
    outputs:
      arguments: ${{ steps.choose.outputs.arguments }}
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: actions/setup-python@v6
        with: {python-version-file: .python-version}
      - id: choose
        name: Choose the arguments of bin/test
        run: |
          case $GITHUB_EVENT_NAME in
            pull_request) arguments='["--fast"]' ;;
            push) arguments='[""]' ;;
            *) arguments=[$(python3 bin/test proofs --list | sed 's/ .*/"/; s/^/"proofs /' | paste -sd,)] ;;
          esac
          echo "arguments=$arguments" >> "$GITHUB_OUTPUT"

  test:
    name: bin/test ${{ matrix.arguments }}
    needs: choose
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        arguments: ${{ fromJSON(needs.choose.outputs.arguments) }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # the tests read the released commits
          persist-credentials: false

      # Runners promise 14 GB, all of which the lab and the proofs' snapshot need.
      - name: Free disk space
        if: matrix.arguments != '--fast' && runner.environment == 'github-hosted'
        run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet

      # The proof groups `tooling` and `newest` use micromamba to install actionlint, OpenTofu and the newest Python.
      - uses: mamba-org/setup-micromamba@v2
        if: startsWith(matrix.arguments, 'proofs')
        with:
          micromamba-binary-path: ${{ runner.temp }}/tools/micromamba
          init-shell: none

      # On Ubuntu, bin/test runs in its Debian 13 control container, and mounts micromamba there.
      - name: Run the tests
        env:
          ARGUMENTS: ${{ matrix.arguments }}
        run: PATH=$PATH:$RUNNER_TEMP/tools xargs bin/test <<< "$ARGUMENTS"

      - name: Keep the logs
        if: failure()
        run: sudo tar -czf logs.tar.gz -C .lab log
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs-${{ strategy.job-index }}
          path: logs.tar.gz
          retention-days: 14
