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
  env: {STORE_DIR: /data}
  merge:
    envFrom: [{secretRef: {name: logbraid}}] # the passwords
