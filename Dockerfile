# The program on a slim Debian. docs/containers.md tells how to run it.
ARG BASE=debian:bookworm-slim

FROM $BASE AS build
WORKDIR /src
COPY . .
# More options for meson setup.
ARG SETUP=
RUN DESTDIR=/out script/install --prefix=/usr --strip $SETUP \
    && echo 'rollway.http.listen=:9644' >>/out/etc/rollway/server.properties

FROM $BASE
RUN apt-get update -q \
    && apt-get install -q -y --no-install-recommends ca-certificates libdeflate0 libhiredis0.14 liblz4-1 libmd0 libnghttp2-14 \
        libpcre2-8-0 libprotobuf-c1 libssl3 libutf8proc2 libuv1 libzstd1 tzdata zlib1g \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 10001 --user-group --home-dir /var/lib/rollway --shell /usr/sbin/nologin rollway \
    && install -d -o rollway -g rollway /var/lib/rollway
COPY --from=build /out/usr/bin/rollway /usr/bin/
COPY --from=build /out/etc/rollway /etc/rollway
COPY --from=build /out/usr/share/doc/rollway /usr/share/doc/rollway
COPY deploy/cluster/rollway-ready /usr/bin/
USER 10001:10001
RUN rollway version
VOLUME /var/lib/rollway
EXPOSE 9092 9644
HEALTHCHECK --interval=5s --timeout=5s --start-period=1m CMD ["rollway-ready"]
ENTRYPOINT ["rollway"]
CMD ["server", "--config", "/etc/rollway/server.properties"]
