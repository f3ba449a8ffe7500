name: Set up
description: Installs the toolchains of the five languages. Rustup comes with the runner.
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
    # The runner's own Maven is older, and only fetches this one.
    - shell: bash
      working-directory: ${{ runner.temp }}
      run: |
        mvn --batch-mode --quiet dependency:copy -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=.
        tar -xzf apache-maven-3.10.3-bin.tar.gz
        echo "$PWD/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
    - shell: bash
      run: |
        rustup toolchain install 1.100.1 --profile minimal --component clippy,rustfmt
        rustup default 1.100.1
