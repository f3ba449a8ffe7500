# Each registry has its own job, which skips what is already published, so that a failed release can run again.
# The other registries wait for npm, because no SDK is of use without the broker. docs/internals/publishing.md lists the accounts.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

concurrency: release

env:
  MILLRACE_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  build:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/set-up
      - name: Compare the tag with the version
        run: |
          expected="v$(jq -r .version package.json)"
          [ "$GITHUB_REF_NAME" = "$expected" ] || { echo "::error::Expected the tag $expected. Run npm run release -- set-version first."; exit 1; }
      - run: npm run try -- release
        env:
          DOCS_BASE: ${{ vars.DOCS_BASE }}
      - run: docker build -t millrace . && docker run --rm millrace --version
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: dist/release
          overwrite: true
      - uses: actions/upload-pages-artifact@v4
        with:
          path: dist/release/site
          retention-days: 30 # As long as a job can be run again. The default is one day.

  npm:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: '26' # Trusted publishing needs npm 11.5.1 or later.
      - run: npm run build
      - run: npm run release -- publish

  python:
    needs: npm
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: python
          skip-existing: true

  java:
    needs: npm
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - name: Sign the bundle for the Central Portal
        working-directory: java
        run: |
          gpg --batch --import <<<"${GPG_KEY:?Add this secret}"
          for file in dev/millrace/*/*/*.{jar,pom}; do
            gpg --batch --pinentry-mode loopback --passphrase-fd 0 --armor --detach-sign "$file" <<<"$GPG_PASSPHRASE"
          done
          zip -qr ../central-bundle.zip dev -x '*/maven-metadata.xml*'
        env:
          GPG_KEY: ${{ secrets.GPG_KEY }}
          GPG_PASSPHRASE: ${{ secrets.GPG_PASSPHRASE }}
      - uses: actions/upload-artifact@v6
        with:
          name: central-bundle
          path: central-bundle.zip
          overwrite: true

  rust:
    needs: npm
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - id: crate
        run: if cargo info --registry crates-io "millrace@${GITHUB_REF_NAME#v}"; then echo published=true >>"$GITHUB_OUTPUT"; fi
      - id: auth
        if: ${{ !steps.crate.outputs.published }}
        uses: rust-lang/crates-io-auth-action@v1
      # Cargo publishes only from a folder.
      - if: ${{ !steps.crate.outputs.published }}
        run: |
          mkdir crate && cd crate
          tar -xzf ../rust/*.crate --strip-components 1 --exclude Cargo.toml.orig
          cargo publish --no-verify
        env:
          CARGO_REGISTRY_TOKEN: ${{ steps.auth.outputs.token }}

  go:
    needs: npm
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
      - run: git push --atomic origin "HEAD:refs/tags/clients/go/$GITHUB_REF_NAME" "HEAD:refs/tags/clients/go/s3store/$GITHUB_REF_NAME"

  image:
    needs: npm
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: docker/setup-qemu-action@v3
      - uses: docker/setup-buildx-action@v3
      - run: |
          tag="${IMAGE:?Add this variable}:${GITHUB_REF_NAME#v}"
          docker login "${IMAGE%%/*}" --username "${IMAGE_USER:?Add this secret}" --password-stdin <<<"${IMAGE_TOKEN:?Add this secret}"
          if docker manifest inspect "$tag" >/dev/null; then exit 0; fi
          docker buildx build --push --platform linux/amd64,linux/arm64 --tag "$tag" --label "org.opencontainers.image.source=$MILLRACE_REPOSITORY" .
        env:
          IMAGE: ${{ vars.IMAGE }}
          # GitHub's own registry accepts the job's token.
          IMAGE_USER: ${{ startsWith(vars.IMAGE, 'ghcr.io/') && github.actor || secrets.IMAGE_USER }}
          IMAGE_TOKEN: ${{ startsWith(vars.IMAGE, 'ghcr.io/') && github.token || secrets.IMAGE_TOKEN }}

  site:
    needs: npm
    if: ${{ !contains(github.ref_name, '-') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: github-pages
    permissions:
      pages: write
      id-token: write
    steps:
      - uses: actions/deploy-pages@v4
