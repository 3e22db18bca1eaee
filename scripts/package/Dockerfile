# docker build -t quokka -f scripts/package/Dockerfile .
# docker run --network host -e KAFKA_ZOOKEEPER_CONNECT=localhost:2181 -v quokka:/var/lib/quokka quokka
ARG DEBIAN=debian:12
FROM $DEBIAN AS build
WORKDIR /source
COPY scripts/packages.sh scripts/
RUN bash -c '. scripts/packages.sh && provide compiler_needs && provide library_needs run_needs packaging_needs'
COPY . .
# The build context has no .git, so the commit is an argument.
ARG VERSION
ARG COMMIT=unknown
ARG PGO=1
RUN make -s -j"$(nproc)" tar COMMIT="$COMMIT" PGO="$PGO" ${VERSION:+VERSION="$VERSION"} && mkdir /opt/quokka && tar -xzf build/quokka-*.tar.gz --strip-components=1 -C /opt/quokka

# `docker build --target symbols --output . ...` writes the symbols of the image's programs.
FROM scratch AS symbols
COPY --from=build /source/build/quokka-*.symbols.tgz /

FROM $DEBIAN-slim
# The broker loads libcurl for the URL of an identity provider, and libgssapi for Kerberos. Health
# checks and *_COMMAND variables in existing Compose files use curl, nc, route and pgrep.
RUN apt-get update -q && apt-get install -q -y --no-install-recommends \
      ca-certificates libcurl4 libgssapi-krb5-2 curl netcat-openbsd net-tools procps && \
    rm -rf /var/lib/apt/lists/*
# 999 owns the volumes of earlier releases.
RUN groupadd --system --gid 999 quokka && \
    useradd --system --uid 999 --gid 999 --home-dir /var/lib/quokka quokka
COPY --from=build /opt/quokka /opt/quokka
COPY scripts/package/container-start.sh /opt/quokka/share/quokka/scripts/package/
COPY scripts/package/container /opt/quokka/share/quokka/scripts/package/container
RUN /opt/quokka/share/quokka/scripts/package/container/lay-out-image.sh
ENV PATH=/opt/quokka/bin:$PATH KAFKA_HOME=/opt/kafka
# Kubernetes can verify runAsNonRoot only for a numeric user.
USER 999:999
# Compose hands the anonymous volume of the previous container only to an image that declares it.
# container/volumes.sh refuses to start where such a volume may hide data.
VOLUME /var/lib/quokka /var/lib/kafka/data /kafka
EXPOSE 9092 9645
HEALTHCHECK --interval=10s --timeout=5s --start-period=10m CMD ["health-check.sh"]
ENTRYPOINT ["container-start.sh"]
