# docker build -t quokka -f scripts/package/Dockerfile .
# docker run --network host -e KAFKA_ZOOKEEPER_CONNECT=localhost:2181 -v quokka:/var/lib/quokka quokka
ARG DEBIAN=debian:12
FROM $DEBIAN AS build
WORKDIR /source
COPY scripts/packages.sh scripts/
RUN bash -c '. scripts/packages.sh && install_packages dpkg-dev $(build_packages "$(debian_release)")'
COPY . .
# The build context has no .git, so the commit is an argument.
ARG VERSION
ARG COMMIT=unknown
RUN make -s -j"$(nproc)" tar COMMIT="$COMMIT" ${VERSION:+VERSION="$VERSION"} && mkdir /opt/quokka && tar -xzf build/quokka-*.tar.gz --strip-components=1 -C /opt/quokka

FROM $DEBIAN-slim
# The broker loads libcurl when the URL of an identity provider is configured.
RUN apt-get update -q && apt-get install -q -y --no-install-recommends libcurl4 && \
    rm -rf /var/lib/apt/lists/*
RUN useradd --system --home-dir /var/lib/quokka --create-home quokka
COPY --from=build /opt/quokka /opt/quokka
COPY scripts/package/container-start.sh /usr/local/bin/
ENV PATH=/opt/quokka/bin:$PATH KAFKA_LOG_DIRS=/var/lib/quokka
USER quokka
VOLUME /var/lib/quokka
EXPOSE 9092
ENTRYPOINT ["container-start.sh"]
