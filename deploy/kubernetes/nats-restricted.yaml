# Add these values to nats-values.yaml in a namespace that enforces the restricted Pod Security profile.
# They change the servers' user: on storage that ignores fsGroup, the files of an earlier installation become unreadable.
container:
  merge:
    securityContext: &confined {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
reloader:
  merge: {securityContext: *confined}
podTemplate:
  merge:
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
natsBox: {enabled: false} # it runs as root
