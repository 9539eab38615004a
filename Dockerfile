# The program on a slim Debian. docs/start/containers.md tells how to run it.
ARG BASE=debian:bookworm-slim
# For another platform, an image of this machine's makes it a cross build, which is far quicker than an emulated compiler.
ARG BUILD_BASE=$BASE

FROM $BUILD_BASE AS build
ARG TARGETARCH
ENV ROLLWAY_ARCH=$TARGETARCH
WORKDIR /src
# The compilers have a layer of their own, which a change of the source leaves alone.
COPY script/bootstrap script/lib.sh script/
RUN script/bootstrap --build-only
COPY . .
# More options for meson setup.
ARG SETUP=
RUN DESTDIR=/out script/install --prefix=/usr --strip $SETUP

FROM $BASE
# openssl is for the health check with TLS, netcat for the health checks that Compose files bring, and curl for the Helm chart's passwords.
RUN apt-get update -q \
    && apt-get install -q -y --no-install-recommends ca-certificates libcurl4 libdeflate0 libhiredis0.14 liblz4-1 libmd0 libnghttp2-14 \
        libpcre2-8-0 libprotobuf-c1 libprotobuf32 libsnappy1v5 libssl3 libutf8proc2 libuv1 libyaml-0-2 libzstd1 \
        curl netcat-openbsd openssl tzdata zlib1g \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 10001 --user-group --home-dir /var/lib/rollway --shell /usr/sbin/nologin rollway
COPY deploy/image /usr/lib/rollway
RUN /usr/lib/rollway/install 10001 /usr/bin
COPY --from=build /out/usr/bin/rollway /usr/bin/
COPY --from=build /out/usr/lib/rollway /usr/lib/rollway
COPY --from=build /out/usr/share/doc/rollway /usr/share/doc/rollway
# For `docker exec NAME rollway search`. This folder is in memory, and writable in a read-only container too.
ENV ROLLWAY_LOCAL_TOKEN_FILE=/dev/shm/rollway-token
USER 10001:10001
RUN rollway version
VOLUME /var/lib/rollway
EXPOSE 9092 9644
HEALTHCHECK --interval=5s --timeout=5s --start-period=1m CMD ["rollway-ready"]
ENTRYPOINT ["rollway-entry"]
CMD ["rollway-start"]
