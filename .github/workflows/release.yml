# Publishes a tag once all checks have passed: the archives, the image and the packages on JSR.
# A run that broke off can be repeated. tools/release/main.ts has the whole procedure.
# It needs two variables of the repository: JSR_URL, and IMAGE, the image's full name on GitHub.
# Link each JSR package to the repository, so that no token is needed.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

concurrency: release

env:
  DENO_VERSION: 2.9.9
  IMAGE: ${{ vars.IMAGE }}

jobs:
  change:
    uses: ./.github/workflows/change.yml

  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      - name: Check that the tag is the version
        run: test "$GITHUB_REF_NAME" = "v$(jq -r .version deno.json)"
      - name: Check that the variable IMAGE is set
        run: test -n "$IMAGE"
      - name: Check that no run has finished this release
        run: |
          tags=$(gh release list --exclude-drafts --limit 1000 --json tagName --jq '.[].tagName')
          ! grep -Fx "$GITHUB_REF_NAME" <<< "$tags"
        env:
          GH_TOKEN: ${{ github.token }}
      - run: deno task release --resume
        env:
          JSR_URL: ${{ vars.JSR_URL }}

  archives:
    needs: [change, check]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      - run: deno task build real-std
      - run: deno task build archives
      - run: deno task build npm
      - run: tar -xzf dist/archives/*-x86_64-unknown-linux-gnu.tar.gz -C dist --strip-components 1
      - run: deno task stress smoke dist/raftkv
      - name: Fill the draft of the release
        run: |
          awk '/^## / { sections++; next } sections == 1' CHANGELOG.md > dist/notes.md
          echo "The container image is $IMAGE:${GITHUB_REF_NAME#v}." >> dist/notes.md
          gh release view "$GITHUB_REF_NAME" > /dev/null ||
            gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file dist/notes.md
          test "$(gh release view "$GITHUB_REF_NAME" --json isDraft --jq .isDraft)" = true
          gh release upload "$GITHUB_REF_NAME" --clobber dist/archives/* dist/npm/*.tgz dist/raftkv.js
        env:
          GH_TOKEN: ${{ github.token }}

  image:
    needs: [change, check]
    strategy:
      matrix:
        include:
          - { os: ubuntu-24.04, architecture: amd64 }
          - { os: ubuntu-24.04-arm, architecture: arm64 }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    env:
      TAG: ${{ vars.IMAGE }}:${{ github.ref_name }}-${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      - run: deno task build real-std
      - run: >
          docker build --tag "$TAG"
          --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
          --label "org.opencontainers.image.url=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
          --label "org.opencontainers.image.revision=$GITHUB_SHA" .
      - run: docker run --rm "$TAG" version
      - run: docker login "${IMAGE%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - run: docker push "$TAG"

  # A version on JSR cannot be taken back, so it comes after all builds.
  jsr:
    needs: [archives, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      # The job "check" has run the tests, without the right to publish.
      - run: deno task release --publish --resume --no-check
        env:
          JSR_URL: ${{ vars.JSR_URL }}

  finish:
    needs: jsr
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
      packages: write
    steps:
      - run: docker login "${IMAGE%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
        env:
          TOKEN: ${{ github.token }}
      - run: >
          docker buildx imagetools create --tag "$IMAGE:${GITHUB_REF_NAME#v}"
          "$IMAGE:$GITHUB_REF_NAME-amd64" "$IMAGE:$GITHUB_REF_NAME-arm64"
      - run: gh release edit "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft=false
        env:
          GH_TOKEN: ${{ github.token }}
