# The collector. See docs/guides/kubernetes.md
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [collector.yaml]
images:
- {name: logbraid/collector, newName: registry.example.com/logbraid/collector, newTag: "1"}
