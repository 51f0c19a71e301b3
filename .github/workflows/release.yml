# Publishes the archives, the image and the JSR packages of a tag, once all checks have passed.
# It needs two variables of the repository: JSR_URL, and IMAGE, the image's full name on GitHub.
# Link each JSR package to the repository, so that no token is needed. npm is published by hand.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  DENO_VERSION: 2.9.6
  IMAGE: ${{ vars.IMAGE }}

jobs:
  change:
    uses: ./.github/workflows/change.yml

  check:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      - name: Check that the tag is the version
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version deno.json)"
      - name: Check that the variable IMAGE is set
        run: test -n "$IMAGE"
      - run: deno task release
        env:
          JSR_URL: ${{ vars.JSR_URL }}

  archives:
    needs: [change, check]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      - run: deno task build archives
      - run: tar -xzf dist/archives/*-x86_64-unknown-linux-gnu.tar.gz -C dist --strip-components 1
      - run: deno task stress smoke dist/raftkv
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file CHANGELOG.md dist/archives/*
        env:
          GH_TOKEN: ${{ github.token }}

  image:
    needs: [change, check]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - run: docker build --tag "$IMAGE:${GITHUB_REF_NAME#v}" .
      - run: docker login "${IMAGE%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - run: docker push "$IMAGE:${GITHUB_REF_NAME#v}"

  # A version on JSR cannot be taken back, so it comes last.
  jsr:
    needs: [archives, image]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      # The job "check" has run the tests, without the right to publish.
      - run: deno task release --publish --resume --no-check
        env:
          JSR_URL: ${{ vars.JSR_URL }}
