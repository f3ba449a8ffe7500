name: Set up
description: Installs the toolchains of the five languages. Maven and rustup come with the runner.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v6
      with:
        node-version: '26'
        cache: npm
    - uses: actions/setup-python@v6
      with:
        python-version: '3.15'
    - uses: actions/setup-go@v6
      with:
        go-version: '1.27'
        cache-dependency-path: clients/go/go.sum
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: '25'
        cache: maven
    - shell: bash
      run: |
        rustup toolchain install 1.100.1 --profile minimal --component clippy,rustfmt
        rustup default 1.100.1
