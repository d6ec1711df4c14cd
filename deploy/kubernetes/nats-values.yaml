# Values for the NATS server's Helm chart 2.14.2: three servers, the roles of deploy/nats/nats.conf, storage for the stream.
config:
  cluster:
    enabled: true
    replicas: 3
    # The cluster port has no authorization unless you also --set config.cluster.routeURLs.password.
    routeURLs: {user: route}
  jetstream:
    enabled: true
    fileStore: {pvc: {size: 5Gi}}
    merge: {sync_interval: 1s}
  merge:
    $include: roles.conf # deploy/nats/nats.conf; what stands here and above counts for more
    http: 0.0.0.0:8222 # for the probes
container:
  image: {tag: 2.15.4-alpine} # the version that logbraid is tested with; the chart's own is older
  env: {STORE_DIR: /data}
  resources: {requests: {cpu: 100m, memory: 256Mi}} # without a request, busy workers on the same node starve the server
  merge:
    envFrom: [{secretRef: {name: logbraid}}] # the passwords
  patch:
  # After a write to a full disk JetStream refuses every message until it is restarted. The chart's probe misses that. This one
  # fails for it once there is room again, and for a server that does not answer.
  - op: replace
    path: /livenessProbe
    value:
      exec:
        command:
        - sh
        - -c
        - |
          case $(printf 'GET /healthz HTTP/1.0\r\n\r\n' | nc -w 4 127.0.0.1 8222) in
          '') exit 1 ;;
          *'write error'* | *'no space left'* | *'not enabled'*) df -Pk "$STORE_DIR" | { read -r _; read -r _ _ _ free _; [ "$free" -lt 16384 ]; } ;;
          esac
      initialDelaySeconds: 10
      timeoutSeconds: 5
      periodSeconds: 10
      failureThreshold: 3
