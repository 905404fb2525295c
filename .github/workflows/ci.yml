# The same command and the same phases as on a developer's machine: `.ci/run` on main, the affected part of it on a
# pull request. It runs in a Debian image, because the test programs are fetched from Debian's packages.
name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        phases:
          - static simulation
          - unit
          - contracts
          - e2e --shard=1/2
          - e2e --shard=2/2
    container:
      image: node:26-bookworm
      # Tests kill processes, and the container's default PID 1 does not reap them.
      options: --init
    steps:
      - uses: actions/checkout@v5
        with:
          # `nx affected` compares with the commit that the pull request starts from.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/cache@v5
        with:
          path: ~/.npm
          key: npm-${{ runner.os }}-${{ runner.arch }}-${{ hashFiles('package-lock.json') }}
          restore-keys: npm-${{ runner.os }}-${{ runner.arch }}-
      # It installs the test programs that Debian lacks.
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # The checkout belongs to another user than the container's.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/fetch-test-data "$RUNNER_TEMP/test-data" >> "$GITHUB_ENV"
      - name: Lint, build and test what the pull request affects
        if: github.event_name == 'pull_request'
        env:
          BASE: ${{ github.event.pull_request.base.sha }}
        run: .ci/run --affected "$BASE" ${{ matrix.phases }}
      - name: Lint, build and test everything
        if: github.event_name == 'push'
        run: .ci/run ${{ matrix.phases }}
