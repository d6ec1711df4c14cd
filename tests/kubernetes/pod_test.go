package kubernetes

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const bin = "/usr/local/bin/"

// The pods as the files have them, but Docker runs them: a worker logs while the NATS server hangs, and is killed. Kubernetes then
// tells the sidecar to end. What the worker had logged is in the log.
func TestSidecarDrainsKilledWorker(t *testing.T) {
	c := newCluster(t)
	collector := c.startPipeline()
	worker := c.pod(load(t, deploy+"kubernetes/worker"))
	worker.env = []string{"TRIALS_PAUSE=5ms", "TRIALS_RESULTS=/var/lib/logbraid"}
	worker.start(worker.spec.InitContainers[0])
	worker.start(worker.spec.Containers[0])
	results := func() int { return count(t, worker.volume("buffer")+"/*.txt", "\n") }
	written := func() int { return count(t, collector.volume("log")+"/app.jsonl", `"logger":"trials.price"`) }
	harness.Until(t, "records in the log", func() bool { return written() > 50 })

	c.docker("pause", c.name+"-nats")
	before := results()
	harness.Until(t, "the worker to go on", func() bool { return results() > before+50 })
	c.docker("kill", c.name+"-worker")
	c.docker("unpause", c.name+"-nats")
	c.stop(c.name+"-drain", *worker.spec.TerminationGracePeriodSeconds)
	if left, _ := filepath.Glob(worker.volume("buffer") + "/*.ring"); len(left) > 0 {
		t.Errorf("left in the buffer: %v", left)
	}
	c.probe(collector.spec.Containers[0])
	harness.Until(t, "the drained records, and the worker's death", func() bool {
		return written() >= results() && count(t, collector.volume("log")+"/app.jsonl", `"msg":"worker died`) > 0
	})
	// The worker printed nothing, so the kill of its wrapper leaves the verdict complete, and the exit code 0.
	c.stop(c.name+"-collector", *collector.spec.TerminationGracePeriodSeconds)
	// The worker writes a result when its log call has returned.
	if got, want := written(), results(); got != want && got != want+1 {
		t.Errorf("%d records in the log, the worker had logged %d", got, want)
	}
	c.docker("run", "--rm", "--volume", collector.volume("log")+":/log:ro", c.name, bin+"collector", "verify", "/log/app.jsonl")
}

func count(t *testing.T, pattern, part string) (n int) {
	t.Helper()
	paths, _ := filepath.Glob(pattern)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		testutil.Must(t, err)
		n += bytes.Count(text, []byte(part))
	}
	return n
}

// A cluster is a network of containers. They have one image, with all programs, of the cluster's name.
type cluster struct {
	t    *testing.T
	name string
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	if err := exec.Command("docker", "version").Run(); err != nil {
		t.Skipf("no Docker Engine answers here (docker version: %v)", err)
	}
	c := &cluster{t, fmt.Sprintf("lbkube%08x", rand.Uint32())}
	dir := t.TempDir()
	build := exec.Command("go", "build", "-o", dir+"/", "./cmd/logbraid", "./cmd/collector",
		"./docs/examples/trials", "github.com/nats-io/nats-server/v2")
	build.Dir, build.Env = "../..", append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	roles := testutil.ReadFile(t, deploy+"nats/nats.conf")
	write(t, dir+"/nats.conf", roles)
	write(t, dir+"/Dockerfile", "FROM scratch\nCOPY . /usr/local/bin/\n")
	c.docker("build", "--tag", c.name, dir)
	t.Cleanup(func() { c.docker("rmi", "--force", c.name) })
	c.docker("network", "create", c.name)
	t.Cleanup(func() { c.docker("network", "rm", c.name) })
	t.Cleanup(func() {
		for _, id := range strings.Fields(c.docker("ps", "--all", "--quiet", "--filter", "network="+c.name)) {
			if t.Failed() {
				t.Log(c.docker("logs", "--tail", "20", id))
			}
			c.docker("rm", "--force", id)
		}
	})
	return c
}

// startPipeline starts one NATS server with the shipped roles, and the collector, whose pod it returns.
func (c *cluster) startPipeline() *pod {
	c.t.Helper()
	c.docker("run", "--detach", "--name", c.name+"-nats", "--network", c.name, "--network-alias", "nats", "--tmpfs", "/data",
		"--env", "STORE_DIR=/data", "--env", "COLLECTOR_PASSWORD=secret", "--env", "ANALYST_PASSWORD=secret", "--env", "OPERATOR_PASSWORD=secret",
		"--env", "WORKER_PASSWORD=secret", "--env", "W1_PASSWORD=secret", c.name, bin+"nats-server", "--config", bin+"nats.conf")

	collector := c.pod(load(c.t, deploy+"kubernetes"))
	collector.env = []string{"LOGBRAID_STREAM_REPLICAS=1"}
	collector.start(collector.spec.Containers[0])
	return collector
}

func (c *cluster) docker(args ...string) string {
	c.t.Helper()
	cmd := exec.Command("docker", args...)
	cmd.Env = append(os.Environ(), "DOCKER_BUILDKIT=0") // the other builder asks a registry
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Errorf("docker %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// probe asks a container whether it lives and is ready, as Kubernetes would.
func (c *cluster) probe(container corev1.Container) {
	c.t.Helper()
	ip := strings.TrimSpace(c.docker("inspect", "--format", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", c.name+"-"+container.Name))
	for _, p := range []*corev1.Probe{container.LivenessProbe, container.ReadinessProbe} {
		url := fmt.Sprintf("http://%s:%d%s", ip, container.Ports[0].ContainerPort, p.HTTPGet.Path)
		if answer, err := http.Get(url); err != nil || answer.StatusCode != http.StatusOK {
			c.t.Errorf("GET %s: %v, %v", url, answer, err)
		}
	}
}

// stop stops a container, and expects it to exit in time and without an error.
func (c *cluster) stop(name string, seconds int64) {
	c.t.Helper()
	c.docker("stop", "--time", fmt.Sprint(seconds), name)
	if code := strings.TrimSpace(c.docker("inspect", "--format", "{{.State.ExitCode}}", name)); code != "0" {
		c.t.Errorf("%s ended with %s:\n%s", name, code, c.docker("logs", "--tail", "20", name))
	}
}

// A pod has its volumes on this side.
type pod struct {
	*cluster
	spec     corev1.PodSpec
	settings map[string]string
	env      []string // beside the files'
	dir      string
}

func (c *cluster) pod(f *manifests) *pod {
	return &pod{cluster: c, spec: f.template().Spec, settings: f.settings.Data, dir: c.t.TempDir()}
}

// volume is where one of the pod's volumes is. Anybody may write to it, as to an emptyDir.
func (p *pod) volume(name string) string {
	dir := filepath.Join(p.dir, name)
	testutil.Must(p.t, os.MkdirAll(dir, 0o777))
	testutil.Must(p.t, os.Chmod(dir, 0o777))
	if name == "password" {
		write(p.t, dir+"/password", "secret")
	}
	return dir
}

// start runs a container with all that its file says.
func (p *pod) start(c corev1.Container) {
	p.t.Helper()
	image := []string{c.Image}
	if stage, shipped := strings.CutSuffix(path.Base(c.Image), ":1"); shipped && (stage == "collector" || stage == "worker") {
		image = append([]string{p.name}, entryPoint(p.t, stage)...)
	}
	args := []string{"run", "--detach", "--name", p.name + "-" + c.Name, "--network", p.name, "--read-only", "--cap-drop", "ALL",
		"--security-opt", "no-new-privileges", "--user", fmt.Sprintf("%d:%d", *p.spec.SecurityContext.RunAsUser, *p.spec.SecurityContext.RunAsGroup),
		"--memory", fmt.Sprint(c.Resources.Limits.Memory().Value())}
	for _, v := range c.VolumeMounts {
		args = append(args, "--volume", p.volume(v.Name)+":"+v.MountPath)
	}
	for _, v := range c.Env {
		args = append(args, "--env", v.Name+"="+v.Value)
	}
	if len(c.EnvFrom) > 0 {
		for name, value := range p.settings {
			args = append(args, "--env", name+"="+value)
		}
	}
	for _, v := range p.env {
		args = append(args, "--env", v)
	}
	p.docker(append(append(args, image...), c.Args...)...)
}

// entryPoint returns that of a stage of the shipped Dockerfile.
func entryPoint(t *testing.T, stage string) (command []string) {
	t.Helper()
	_, rest, _ := strings.Cut(testutil.ReadFile(t, "../../Dockerfile"), " AS "+stage+"\n")
	_, rest, _ = strings.Cut(rest, "\nENTRYPOINT ")
	testutil.Must(t, json.NewDecoder(strings.NewReader(rest)).Decode(&command))
	return command
}
