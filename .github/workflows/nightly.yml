# Looks for failures that no change causes: with new seeds, mutants, leaks, a newer Deno
# and the real @std.
name: Nightly

on:
  schedule:
    - cron: "23 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  DENO_VERSION: 2.9.9

jobs:
  seeds:
    strategy:
      fail-fast: false
      matrix:
        task: [sim, sim --nodes, sim --machine, sim --liveness]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      # Each run has a range of its own, which a repeated attempt tries again.
      - run: deno task ${{ matrix.task }} --quiet --minutes 30 --from "$((GITHUB_RUN_NUMBER * 100000))"

  mutants:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      - run: deno task stress mutants --tenth today

  leaks:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      - run: sudo env "PATH=$PATH" deno task stress leaks --repetitions 300

  newest-deno:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env:
      DENO_VERSION: vx.x.x
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      - run: deno task test
      - name: Look for workarounds that this Deno does not need
        run: deno task test:only tests/runtime

  real-std:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      - name: Remove the stand-ins
        run: |
          git show HEAD:deno.json | jq 'del(.links) | .lock = false' > deno.json
          deno fmt deno.json
      - run: deno task ok
        env:
          KVDEX: jsr:@olli/kvdex@4
