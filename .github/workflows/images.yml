# Builds the four images, tags them with the version and with `latest`, and keeps them as an archive for `docker load`.
name: images

on:
  push:
    branches: [main]
    tags: ['v*']
  pull_request:
    paths: [.dockerignore, .github/workflows/images.yml, 'docker/**', tools/build-image.mjs]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  images:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - name: Check that the git tag names the version of the images
        if: github.ref_type == 'tag'
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
      - run: node tools/run.mjs nx run-many -t image -- --engine=docker "--label=org.opencontainers.image.revision=$GITHUB_SHA"
      - name: Save the images with all their tags
        if: github.ref_type == 'tag' || github.event_name == 'workflow_dispatch'
        run: docker save --output "$RUNNER_TEMP/ringwatch-images.tar" ringwatch-{agent,broker,config-sync,visualization-gateway}
      - uses: actions/upload-artifact@v7
        if: github.ref_type == 'tag' || github.event_name == 'workflow_dispatch'
        with:
          name: ringwatch-images
          path: ${{ runner.temp }}/ringwatch-images.tar
