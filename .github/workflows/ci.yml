name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-latest
    container:
      image: debian:12
      # The tests start servers in the background, which need an init process that reaps them.
      options: --init
    timeout-minutes: 90
    steps:
      # Without git, the checkout is an archive and not a clone.
      - run: apt-get update -q && apt-get install -q -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
        with:
          # clang-tidy skips the files of the commit in scripts/dev/clang-tidy-passed.txt.
          fetch-depth: 0
      - run: git config --global --add safe.directory '*'
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: check-logs
          path: build/check-logs
