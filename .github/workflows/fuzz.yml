name: Fuzzing

# Chance finds faults that have nothing to do with a change, so this runs by the clock and blocks no pull request.
on:
  schedule:
    - cron: '41 2 * * 6'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  fuzz:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: '1.26'   # as in release.yml
          check-latest: true
      - run: make fuzz
      - name: Keep the inputs that failed
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: inputs
          path: |
            **/testdata/fuzz
            **/testdata/rapid
