// Package kubernetes checks the files in deploy/kubernetes without a cluster: kustomize puts them together, Kubernetes' own types
// decode them, its Pod Security admission judges them, and Docker runs their containers. It is a module of its own, so that nobody
// else needs Kubernetes' packages.
//
// The manifests were also tried on one node of Kubernetes 1.36, with substitutes for the base images. Not tried on a node: the Job's
// close timeout, the sidecar's --ephemeral, several nodes, cgroup v2, eviction, full volumes, liveness restarts, and Helm 3.
package kubernetes

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/pod-security-admission/api"
	"k8s.io/pod-security-admission/policy"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/yaml"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMain(m *testing.M) { harness.Main(m.Run, nil) }

const deploy, page = "../../deploy/", "../../docs/guides/kubernetes.md"

// manifests are the objects of a kustomization.
type manifests struct {
	set      appsv1.StatefulSet
	job      batchv1.Job
	service  corev1.Service
	settings corev1.ConfigMap
}

// template returns the pod of the Job or the StatefulSet.
func (f *manifests) template() corev1.PodTemplateSpec {
	if f.job.Name != "" {
		return f.job.Spec.Template
	}
	return f.set.Spec.Template
}

// load builds a kustomization. A field that Kubernetes does not know fails the test.
func load(t *testing.T, dir string) *manifests {
	t.Helper()
	built, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), dir)
	testutil.Must(t, err)
	f := new(manifests)
	into := map[string]any{"StatefulSet": &f.set, "Job": &f.job, "Service": &f.service, "ConfigMap": &f.settings}
	for _, r := range built.Resources() {
		if err := yaml.UnmarshalStrict([]byte(r.MustYaml()), into[r.GetKind()]); err != nil {
			t.Errorf("%s %s: %v", r.GetKind(), r.GetName(), err)
		}
	}
	return f
}

func TestManifests(t *testing.T) {
	persistent := t.TempDir()
	patch := listing.Read(t, page).With("volumeClaimTemplates").Text
	kustomization := "resources: [" + relative(t, persistent, deploy+"kubernetes/worker") + "]\npatches: [{path: patch.yaml, target: {kind: StatefulSet}}]\n"
	write(t, filepath.Join(persistent, "patch.yaml"), "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: worker}\n"+patch)
	write(t, filepath.Join(persistent, "kustomization.yaml"), kustomization)

	for _, dir := range []string{deploy + "kubernetes", deploy + "kubernetes/worker", deploy + "kubernetes/job", persistent} {
		checkRestricted(t, dir, load(t, dir).template())
	}
}

func checkRestricted(t *testing.T, name string, pod corev1.PodTemplateSpec) {
	t.Helper()
	judge, err := policy.NewEvaluator(policy.DefaultChecks(), nil)
	testutil.Must(t, err)
	restricted := api.LevelVersion{Level: api.LevelRestricted, Version: api.LatestVersion()}
	for _, r := range judge.EvaluatePod(restricted, &pod.ObjectMeta, &pod.Spec) {
		if !r.Allowed {
			t.Errorf("%s: a restricted namespace refuses the pod: %s: %s", name, r.ForbiddenReason, r.ForbiddenDetail)
		}
	}
}

// chartValues are the values of the NATS chart that shape its pods.
type chartValues struct {
	Container, Reloader struct {
		Merge     corev1.Container
		Resources corev1.ResourceRequirements
	}
	PodTemplate struct{ Merge corev1.PodTemplateSpec }
	NATSBox     struct{ Enabled bool }
}

func TestNATSRequestsResourcesAndKeepsItsUser(t *testing.T) {
	var values chartValues
	text := testutil.ReadFile(t, deploy+"kubernetes/nats-values.yaml")
	testutil.Must(t, yaml.Unmarshal([]byte(text), &values))
	if requests := values.Container.Resources.Requests; requests.Cpu().IsZero() || requests.Memory().IsZero() {
		t.Errorf("got the requests %v, want CPU and memory", requests)
	}
	if strings.Contains(text, "securityContext") {
		t.Error("the default values have a security context, which can make existing volumes unreadable")
	}
}

func TestRestrictedNATSValues(t *testing.T) {
	var values chartValues
	values.NATSBox.Enabled = true // the chart's default
	testutil.Must(t, yaml.UnmarshalStrict([]byte(testutil.ReadFile(t, deploy+"kubernetes/nats-restricted.yaml")), &values))
	pod := values.PodTemplate.Merge
	pod.Spec.Containers = []corev1.Container{values.Container.Merge, values.Reloader.Merge}
	checkRestricted(t, "nats-restricted.yaml", pod)
	if values.NATSBox.Enabled {
		t.Error("nats-box is enabled, but it runs as root")
	}
}

func TestPrometheusFindsAStalledCollector(t *testing.T) {
	service := load(t, deploy+"kubernetes").service
	if service.Labels["app"] != "logbraid" || !service.Spec.PublishNotReadyAddresses {
		t.Errorf("got labels %v and publishNotReadyAddresses %v, want app=logbraid and true",
			service.Labels, service.Spec.PublishNotReadyAddresses)
	}
}

func TestUpdateReplacesABrokenCollector(t *testing.T) {
	if got := load(t, deploy+"kubernetes").set.Spec.PodManagementPolicy; got != appsv1.ParallelPodManagement {
		t.Errorf("got the policy %q, which waits for a broken pod to become ready; want Parallel", got)
	}
}

func relative(t *testing.T, from, to string) string {
	t.Helper()
	to, err := filepath.Abs(to)
	if err == nil {
		to, err = filepath.Rel(from, to)
	}
	testutil.Must(t, err)
	return to
}

func write(t *testing.T, path, text string) {
	t.Helper()
	testutil.Must(t, os.WriteFile(path, []byte(text), 0o644))
}

// The chart protects the cluster port only when it has both a user and a password for routes.
func TestNATSClusterRoutesNeedAPassword(t *testing.T) {
	var values struct {
		Config struct {
			Cluster struct{ RouteURLs struct{ User string } }
		}
	}
	text, err := os.ReadFile(deploy + "kubernetes/nats-values.yaml")
	if err == nil {
		err = yaml.Unmarshal(text, &values)
	}
	install := listing.Read(t, page).With("helm install").Text
	if err != nil || values.Config.Cluster.RouteURLs.User == "" || !strings.Contains(install, "config.cluster.routeURLs.password=") || !strings.Contains(install, "--version") {
		t.Errorf("%v, %+v\n%s", err, values, install)
	}
}
