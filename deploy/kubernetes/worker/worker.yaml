# A StatefulSet, so that a worker has the same name after a restart. Where that does not matter, a Deployment will do,
# without serviceName and podManagementPolicy.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: worker}
spec:
  serviceName: worker
  replicas: 4
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      terminationGracePeriodSeconds: 60 # for the worker, and then for the sidecar
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      initContainers:
      # A sidecar: Kubernetes ends it after the worker. It then delivers what the worker could not, or prints it.
      - name: drain
        image: logbraid/collector
        restartPolicy: Always
        args: [drain, --at-end, --ephemeral, /var/lib/logbraid]
        envFrom: &settings [{configMapRef: {name: worker}}]
        resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 64Mi}}
        securityContext: &confined
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
        volumeMounts: &volumes
        - {name: buffer, mountPath: /var/lib/logbraid}
        - {name: password, mountPath: /run/secrets/logbraid, readOnly: true}
        - {name: tmp, mountPath: /tmp}
      containers:
      - name: worker
        image: logbraid/worker
        envFrom: *settings
        resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 128Mi}}
        securityContext: *confined
        volumeMounts: *volumes
      volumes:
      - {name: buffer, emptyDir: {}}
      - {name: tmp, emptyDir: {}}
      - name: password
        secret: {secretName: logbraid, items: [{key: WORKER_PASSWORD, path: password}]}
