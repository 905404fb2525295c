# Checks that depend on releases of other projects. They are not part of `npm test`.
name: scheduled

on:
  schedule:
    - cron: '17 4 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  redis-versions:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container: node:20-trixie
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # The checkout belongs to another user than the container's.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Run the Redis contract suites on Redis 6.2, the newest Redis and the newest Valkey
        run: node tools/run.mjs nx run tools:redis-versions
