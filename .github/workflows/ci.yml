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
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # .ci/run wants root on Debian 12. Its tests make namespaces, mounts and control groups, and wait for
    # daemons to end, which an init has to reap. podman cannot keep layers on the container's own overlay.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init --cgroupns=host --shm-size=1g
      volumes: [/tmp, /var/lib/containers]
    env:
      GOTOOLCHAIN: auto   # go.mod decides, if the image is older
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Let root read the runner's checkout
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
