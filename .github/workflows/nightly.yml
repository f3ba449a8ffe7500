name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 330 # Above the script's own limit, so that it can report a hung part.
    strategy:
      fail-fast: false
      matrix:
        part: [seeds, faults, backlog, deletions, lint, languages, steps, step-bugs, outbox, python-servers, ruby, packages, docs]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # Compatibility tests build earlier releases.
          persist-credentials: false
      - uses: ./.github/actions/set-up
      - run: .ci/install
      - if: matrix.part == 'outbox'
        run: sudo apt-get update && sudo apt-get install -y pgbouncer
      - if: matrix.part == 'ruby'
        run: sudo gem install --no-document grpc grpc-tools
      - run: npm run build
      - run: npm test -- nightly ${{ matrix.part }}
        env:
          DOCS_SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.sha }}
      - if: matrix.part == 'docs'
        uses: actions/upload-artifact@v6
        with:
          name: site
          path: dist/docs
          retention-days: 7
