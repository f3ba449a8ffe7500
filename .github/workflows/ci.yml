name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      matrix:
        part: [short, long]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # Compatibility tests build earlier releases.
          persist-credentials: false
      - uses: ./.github/actions/set-up
      - run: .ci/run ${{ matrix.part }}
