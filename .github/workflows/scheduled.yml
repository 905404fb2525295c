# Long tests, and checks that depend on releases of other projects. They are not part of `npm test`.
name: scheduled

on:
  schedule:
    - cron: '17 4 * * 1'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  full:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        phases: [static unit contracts simulation benches, e2e, servers, mutants, reference, chaos]
    container:
      image: node:26-bookworm
      # Tests mount small disks and create network namespaces.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade scenarios build earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update && apt-get install -y --no-install-recommends iproute2
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/checkout@v5
        if: matrix.phases == 'reference'
        with:
          repository: samber/awesome-prometheus-alerts
          ref: a8533189af0246de5e21a6d8d25bd37816894f07
          path: .tmp/ecosystem/rules/samber+awesome-prometheus-alerts
          persist-credentials: false
      - uses: actions/checkout@v5
        if: matrix.phases == 'reference'
        with:
          repository: monitoring-mixins/website
          ref: f901a79157f44b141be219b8887a34e4a96212fa
          path: .tmp/ecosystem/rules/monitoring-mixins+website
          persist-credentials: false
      - if: matrix.phases == 'reference'
        run: echo "ECOSYSTEM_DIR=$PWD/.tmp/ecosystem" >> "$GITHUB_ENV"
      - run: .ci/fetch-test-data "$RUNNER_TEMP/test-data" >> "$GITHUB_ENV"
      - run: npm run test:full -- ${{ matrix.phases }}
        env:
          PROPERTY_SEED: ${{ github.run_number }}

  redis-versions:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: node:26-trixie
      options: --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # The checkout belongs to another user than the container's.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Run the Redis contract suites and the whole system on other versions, and with disabled commands
        run: node tools/run.mjs nx run tools:redis-versions -- redis-6.2 managed

  consul-versions:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        # The image of docker/compose.yaml, and the newest release.
        image: ['hashicorp/consul:1.20', 'hashicorp/consul:latest']
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Copy Consul out of its image
        run: docker cp "$(docker create ${{ matrix.image }}):/bin/consul" "$RUNNER_TEMP/consul"
      - name: Run the Consul contract suites and the whole system
        run: >-
          docker run --rm --init --env CI=true --workdir /ringwatch
          --volume "$GITHUB_WORKSPACE:/ringwatch" --volume "$RUNNER_TEMP/consul:/usr/local/bin/consul:ro"
          node:26-bookworm sh -c
          'git config --global --add safe.directory /ringwatch && node tools/run.mjs nx run tools:consul-version'
