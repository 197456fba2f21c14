name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  # First, as it stops at a tag that is not the tree's version.
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: '1.26'   # go.mod names the oldest patch that works, which lacks later security fixes
          check-latest: true
          cache: false   # nothing that another run has left goes into a release
      - run: make packages TAG="$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: dist
          if-no-files-found: error
          retention-days: 7

  test:
    needs: packages
    uses: ./.github/workflows/ci.yml

  # The only job that may write. It runs no code of the repository.
  publish:
    needs: [packages, test]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: dist
      - run: sha256sum --check --strict SHA256SUMS
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          tree=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME
          gh release create "$GITHUB_REF_NAME" ./* --repo "$GITHUB_REPOSITORY" --verify-tag --title "Sluice ${GITHUB_REF_NAME#v}" \
            --notes "[What has changed]($tree/CHANGELOG.md), [how to install]($tree/docs/install.md), and [what to do at an upgrade]($tree/UPGRADING.md)."
