# One pod, which writes the log to a volume of its own.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: logbraid}
spec:
  serviceName: logbraid
  replicas: 1 # a second collector would write a second log
  podManagementPolicy: Parallel # with the default, an update does not replace a pod that is not ready
  selector: {matchLabels: {app: logbraid}}
  template:
    metadata: {labels: {app: logbraid}}
    spec:
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: collector
        image: logbraid/collector
        env:
        - {name: LOGBRAID_DIR, value: /var/log/logbraid}
        # To change the limit, add LOGBRAID_KEEP, such as "30d 8GiB". Its size replaces max_total, and must fit the volume.
        - {name: LOGBRAID_HANDLERS, value: "json:///var/log/logbraid/app.jsonl?rotate=100MiB&compress=zstd&max_total=4GiB&overridable=true console://stdout"}
        - {name: LOGBRAID_HTTP, value: "0.0.0.0:9464"}
        - {name: LOGBRAID_CLOSE_TIMEOUT, value: 20s}
        - {name: LOGBRAID_DELIVERY, value: stream}
        - {name: LOGBRAID_STREAM_REPLICAS, value: "3"}
        - {name: LOGBRAID_NATS_URL, value: "nats://nats:4222"}
        - {name: LOGBRAID_NATS_USER, value: collector}
        - {name: LOGBRAID_NATS_PASSWORD_FILE, value: /run/secrets/logbraid/password}
        - {name: LOGBRAID_NATS_INBOX, value: _INBOX.collector}
        ports: [{name: http, containerPort: 9464}]
        livenessProbe: {httpGet: {path: /livez, port: http}, timeoutSeconds: 10}
        readinessProbe: {httpGet: {path: /readyz, port: http}, timeoutSeconds: 10}
        resources:
          requests: {cpu: 100m, memory: 512Mi}
          limits: {memory: 512Mi} # its queue takes up to 256 MiB, and queries run here too
        securityContext:
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: log, mountPath: /var/log/logbraid}
        - {name: password, mountPath: /run/secrets/logbraid, readOnly: true}
      volumes:
      - name: password
        secret: {secretName: logbraid, items: [{key: COLLECTOR_PASSWORD, path: password}]}
  volumeClaimTemplates:
  - metadata: {name: log}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 10Gi}}
---
# For Prometheus, at /metrics.
apiVersion: v1
kind: Service
metadata:
  name: logbraid
  labels: {app: logbraid} # for a ServiceMonitor to select
spec:
  clusterIP: None
  publishNotReadyAddresses: true # a stalled collector is not ready, and its metrics say why
  selector: {app: logbraid}
  ports: [{name: http, port: 9464}]
