# Runs the quick tests on Windows. Production needs Linux, so a release does not wait for this workflow.
name: Windows

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

env:
  DENO_VERSION: 2.9.9

jobs:
  test:
    runs-on: windows-2025
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version: "${{ env.DENO_VERSION }}" }
      - run: deno task test
