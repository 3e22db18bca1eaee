# Builds a tag for amd64 and arm64, tries the results, and attaches them to a draft release.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  build:
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - run: scripts/package/build-release.sh "${GITHUB_REF_NAME#v}" build/dist
      - run: sudo apt-get update -q && sudo apt-get install -q -y kcat
      - name: Start the development image
        timeout-minutes: 5
        run: |
          docker run -d --name dev -p 9092:9092 -p 9644:9644 "quokka-dev:${GITHUB_REF_NAME#v}"
          trap 'docker logs dev' EXIT
          curl -fsS --retry 60 --retry-delay 1 --retry-all-errors localhost:9644/health/ready
          echo hello | kcat -b localhost:9092 -P -t first -X transactional.id=first
          [ "$(kcat -b localhost:9092 -G first -X auto.offset.reset=earliest -c 1 first)" = hello ]
          docker stop dev
          [ "$(docker wait dev)" = 0 ]
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.architecture }}
          path: build/dist
          if-no-files-found: error

  quick-start:
    needs: build
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    container:
      image: ubuntu:22.04
      options: --init
    timeout-minutes: 15
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: ${{ matrix.architecture }}
      - run: apt-get update -q && apt-get install -q -y --no-install-recommends default-jre-headless
      - name: Run Kafka's quick start from the archive
        run: |
          tar -xzf quokka-*-linux-*.tar.gz && cd quokka-*/
          bin/zookeeper-server-start.sh -daemon config/zookeeper.properties
          bin/kafka-server-start.sh -daemon config/server.properties
          topic=(--bootstrap-server localhost:9092 --topic quickstart-events)
          bin/kafka-topics.sh "${topic[@]}" --create
          echo hello | bin/kafka-console-producer.sh "${topic[@]}"
          record=$(bin/kafka-console-consumer.sh "${topic[@]}" --from-beginning --max-messages 1)
          [ "$record" = hello ]

  draft:
    needs: quick-start
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - run: sha256sum quokka* > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "" quokka* SHA256SUMS
