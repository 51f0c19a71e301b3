# Tests each change, and runs the README's lines against the binary and against Compose.
name: Change

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

env:
  DENO_VERSION: 2.9.9

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-24.04, task: ok }
          - { os: macos-15, task: test }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      - run: deno task ${{ matrix.task }}

  binary:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      - run: deno task build binary
      - run: deno task stress smoke dist/raftkv

  compose:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      - run: docker compose up --build --wait
      - run: deno task stress smoke --running docker compose exec -T n1 deno -A /raftkv.js
      - if: failure()
        run: docker compose logs
