name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        # These are the parts of .ci/run, and the shipped build, for which it has no time.
        options:
          - ""
          - --extras linters
          - --extras sanitizers
          - --extras clusters
          - --long packages simulation
    name: check.sh ${{ matrix.options }}
    env:
      QUOKKA_REQUIRE_PROMETHEUS: 1
    runs-on: ubuntu-latest
    container:
      image: debian:12
      # The tests start servers in the background, which need an init process that reaps them.
      options: --init
    timeout-minutes: 90
    steps:
      # Without git, the checkout is an archive and not a clone.
      - run: |
          apt-get update -q
          apt-get install -q -y --no-install-recommends bzip2 ca-certificates curl git
      - uses: actions/checkout@v4
        with:
          # clang-tidy skips the files of the commit in scripts/dev/clang-tidy-passed.txt.
          fetch-depth: 0
      - run: git config --global --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Install the versions of GCC, Python and Java that Debian 12 lacks
        run: |
          scripts/package/install-gcc.sh
          micromamba create -q -y -p /opt/tools -c conda-forge \
            "python=$(cat .python-version)" openjdk=25
          for program in python3 java javac keytool; do
            ln -s "/opt/tools/bin/$program" /usr/local/bin
          done
      - run: scripts/check.sh ${{ matrix.options }}
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: check-logs-${{ strategy.job-index }}
          path: build/check-logs/2*
