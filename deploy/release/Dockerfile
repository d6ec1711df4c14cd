# The collector's image in a release. goreleaser has built the programs; the rest is as in the stage "collector" of the main Dockerfile.
FROM gcr.io/distroless/static-debian13:nonroot
ARG TARGETPLATFORM
COPY LICENSE THIRD_PARTY_LICENSES /usr/share/doc/logbraid/
COPY $TARGETPLATFORM/logbraid /usr/local/bin/logbraid
COPY $TARGETPLATFORM/logbraid-collector /usr/local/bin/collector
# An empty directory of the user 65532: a new named volume takes over its owner and mode.
COPY --from=gcr.io/distroless/static-debian13:nonroot --chown=65532:65532 /home/nonroot /var/log/logbraid
COPY --from=gcr.io/distroless/static-debian13:nonroot --chown=65532:65532 /home/nonroot /var/lib/logbraid
USER 65532:65532
ENV LOGBRAID_DIR=/var/log/logbraid
VOLUME /var/log/logbraid
HEALTHCHECK --interval=5s --timeout=30s --start-period=30s --retries=5 CMD ["/usr/local/bin/collector", "healthcheck"]
ENTRYPOINT ["/usr/local/bin/collector"]
