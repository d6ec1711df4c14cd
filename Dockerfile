# The images of docker-compose.yml, one stage each: collector, worker, analyst, nats. They build with BuildKit and without.
#
#   docker build --target collector -t logbraid/collector .

FROM golang:1.27 AS build
WORKDIR /src
COPY . .
# The build has no git history, from which Go would take the version.
# "empty" becomes the directories that volumes are mounted on: a new named volume takes over their owner and mode.
RUN programs='./cmd/logbraid ./cmd/collector ./docs/examples/trials ./docs/examples/analyst' \
	&& export CGO_ENABLED=0 \
	&& version=$(sed -n 's/^version = "\(.*\)"$/v\1/p' python/pyproject.toml) \
	&& go build -trimpath -ldflags="-s -w -X github.com/logbraid/logbraid/internal/base/program.packagedVersion=$version" -o /out/bin/ $programs \
	&& go build -trimpath -ldflags='-s -w' -o /out/bin/ /usr/local/go/src/crypto/tls/generate_cert.go \
	&& go run -trimpath ./deploy/release/licenses -o /out/THIRD_PARTY_LICENSES $programs \
	&& mkdir -p -m 0750 /out/empty

FROM gcr.io/distroless/static-debian13:nonroot AS collector
COPY --from=build /src/LICENSE /out/THIRD_PARTY_LICENSES /usr/share/doc/logbraid/
COPY --from=build /out/bin/logbraid /out/bin/collector /usr/local/bin/
COPY --from=build --chown=65532:65532 /out/empty /var/log/logbraid
COPY --from=build --chown=65532:65532 /out/empty /var/lib/logbraid
USER 65532:65532
ENV LOGBRAID_DIR=/var/log/logbraid
VOLUME /var/log/logbraid
HEALTHCHECK --interval=5s --timeout=30s --start-period=30s --retries=5 CMD ["/usr/local/bin/collector", "healthcheck"]
ENTRYPOINT ["/usr/local/bin/collector"]

# The example worker: docs/examples/trials. A worker of your own looks the same.
FROM gcr.io/distroless/static-debian13:nonroot AS worker
COPY --from=build /src/LICENSE /out/THIRD_PARTY_LICENSES /usr/share/doc/logbraid/
COPY --from=build /out/bin/logbraid /out/bin/trials /usr/local/bin/
COPY --from=build --chown=65532:65532 /out/empty /var/lib/logbraid
COPY --from=build --chown=65532:65532 /out/empty /var/lib/trials
USER 65532:65532
HEALTHCHECK --interval=5s --timeout=30s --start-period=30s --retries=5 CMD ["/usr/local/bin/trials", "-healthcheck"]
# Only a parent can log a crash before the container is gone.
ENTRYPOINT ["/usr/local/bin/logbraid", "exec", "--tee", "--", "/usr/local/bin/trials"]

# The example analyst: docs/examples/analyst. Whether it does its work shows in what it prints.
FROM gcr.io/distroless/static-debian13:nonroot AS analyst
COPY --from=build /src/LICENSE /out/THIRD_PARTY_LICENSES /usr/share/doc/logbraid/
COPY --from=build /out/bin/analyst /usr/local/bin/analyst
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/analyst"]

# The official image with the roles of deploy/nats, and with directories that a user other than root may write to.
FROM nats:2.15.4-alpine AS nats
COPY --chown=65532:65532 deploy/nats /etc/logbraid
# For remote.sh, since the image has no openssl. The program comes with Go.
COPY --from=build /out/bin/generate_cert /usr/local/bin/
COPY --from=build /src/LICENSE /out/THIRD_PARTY_LICENSES /usr/share/doc/logbraid/
COPY --from=build --chown=65532:65532 /out/empty /data
COPY --from=build --chown=65532:65532 /out/empty /run/secrets/collector
COPY --from=build --chown=65532:65532 /out/empty /run/secrets/analyst
COPY --from=build --chown=65532:65532 /out/empty /run/secrets/operator
COPY --from=build --chown=65532:65532 /out/empty /run/secrets/worker
COPY --from=build --chown=65532:65532 /out/empty /run/secrets/w1
COPY --from=build --chown=65532:65532 /out/empty /run/secrets/route
COPY --from=build --chown=65532:65532 /out/empty /run/secrets/otlp
WORKDIR /etc/logbraid
USER 65532:65532
# -Y off: Docker may set http_proxy in every container, and BusyBox's wget ignores no_proxy.
HEALTHCHECK --interval=5s --timeout=30s --start-period=30s --retries=5 CMD ["wget", "-Y", "off", "-q", "-O", "/dev/null", "http://127.0.0.1:8222/healthz"]
ENTRYPOINT ["/bin/sh", "/etc/logbraid/entrypoint.sh"]
CMD ["nats-server", "--config", "nats.conf"]
