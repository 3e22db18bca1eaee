# The image for production has only the broker and the tools:
#   docker build -t quokka -f scripts/package/Dockerfile .
# The image for development adds Java and ZooKeeper:
#   docker build -t quokka-dev --target development --build-arg PGO=0 -f scripts/package/Dockerfile .
ARG DEBIAN=debian:12
ARG MICROMAMBA=mambaorg/micromamba:2
FROM $MICROMAMBA AS micromamba

FROM $DEBIAN AS build
WORKDIR /source
# micromamba fetches GCC 16, and verifies the server with Debian's CA certificates.
RUN apt-get update -q && apt-get install -q -y --no-install-recommends ca-certificates
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY scripts/packages.sh scripts/
COPY scripts/package/install-gcc.sh scripts/package/
RUN scripts/package/install-gcc.sh && \
    bash -c '. scripts/packages.sh && provide compiler_needs && provide library_needs run_needs packaging_needs'
COPY . .
# The build context has no .git, so the commit is an argument.
ARG VERSION
ARG COMMIT=unknown
ARG PGO=1
# An image brings its own glibc, so only a release checks that the archive runs on an older one.
ARG PORTABLE=0
RUN make -s -j"$(nproc)" tar PORTABLE="$PORTABLE" COMMIT="$COMMIT" PGO="$PGO" ${VERSION:+VERSION="$VERSION"} && \
    scripts/package/unpack-for-image.sh build/quokka-*.tar.gz /opt

# `docker build --target symbols --output . ...` writes the symbols of the image's programs.
FROM scratch AS symbols
COPY --from=build /source/build/quokka-*.symbols.tgz /

FROM build AS build-deb
ARG VERSION
ARG COMMIT=unknown
ARG PGO=1
RUN make -s -j"$(nproc)" deb COMMIT="$COMMIT" PGO="$PGO" ${VERSION:+VERSION="$VERSION"}

# `--target packages --output DIRECTORY` writes the archive, the Debian package and their symbols.
FROM scratch AS packages
COPY --from=build-deb /source/build/quokka*gz /source/build/quokka*.deb /

FROM $DEBIAN-slim AS runtime
COPY scripts/package/container/install-image.sh /usr/local/sbin/
RUN install-image.sh runtime
COPY --from=build /opt/quokka /opt/quokka
RUN /opt/quokka/share/quokka/scripts/package/container/lay-out-image.sh
ENV PATH=/opt/quokka/bin:$PATH KAFKA_HOME=/opt/kafka
# Compose hands the anonymous volume of the previous container only to an image that declares it.
# container/volumes.sh refuses to start where such a volume may hide data.
VOLUME /var/lib/quokka /var/lib/kafka/data /kafka
EXPOSE 9092 9645
ENTRYPOINT ["container-start.sh"]

FROM runtime AS development
COPY --from=build /opt/zookeeper /opt/quokka/share/quokka/zookeeper
RUN install-image.sh development
RUN /opt/quokka/share/quokka/scripts/package/container/lay-out-development.sh
USER 999:999
WORKDIR /home/quokka
EXPOSE 9644
# Testcontainers for Node waits for this check.
HEALTHCHECK --interval=2s --timeout=5s --start-period=10m CMD ["health-check.sh"]

# The last stage is the default target.
FROM runtime AS production
# Kubernetes can verify runAsNonRoot only for a numeric user.
USER 999:999
HEALTHCHECK --interval=10s --timeout=5s --start-period=10m CMD ["health-check.sh"]
