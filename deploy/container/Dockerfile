# The image of one node. build.sh makes both archives, and builds this file with buildah.
FROM scratch
# A minimal Debian with the libraries of the packages, Poppler for faxes, and CA certificates.
ADD debian.tar /
# The files of the Debian packages.
ADD tandem.tar /

ARG VERSION
ARG COMMIT
LABEL org.opencontainers.image.title="Tandem" \
      org.opencontainers.image.description="A multi-tenant SIP softswitch" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$COMMIT"

ENV PATH=/usr/sbin:/usr/bin
USER 10001:10001
VOLUME /data
WORKDIR /data
EXPOSE 5060/udp 5060/tcp 7400/tcp 8080/tcp
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/bin/tandem"]
CMD ["node", "run", "--config", "/data/tandem.toml", "--log-json"]
