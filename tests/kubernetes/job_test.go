package kubernetes

import (
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Each folder is complete, so that a user can copy it. This keeps the two from drifting apart.
func TestJobHasTheWorkersPodAndWaitsForDelivery(t *testing.T) {
	job, worker := load(t, deploy+"kubernetes/job"), load(t, deploy+"kubernetes/worker")
	want := worker.template().Spec
	want.RestartPolicy = corev1.RestartPolicyNever
	want.InitContainers[0].EnvFrom[0].ConfigMapRef.Name = job.settings.Name
	want.Containers[0].EnvFrom[0].ConfigMapRef.Name = job.settings.Name
	if got := job.template().Spec; !reflect.DeepEqual(got, want) {
		t.Errorf("got the pod\n%v\nwant\n%v", &got, &want)
	}
	for name, want := range worker.settings.Data {
		if got := job.settings.Data[name]; strings.HasPrefix(name, "LOGBRAID_") && got != want {
			t.Errorf("got %s=%s, want %s", name, got, want)
		}
	}
	if wait, err := time.ParseDuration(job.settings.Data["LOGBRAID_CLOSE_TIMEOUT"]); wait != time.Hour {
		t.Errorf("got the close timeout %v (error: %v), want the guide's hour", wait, err)
	}
}

func TestGuideOwnJob(t *testing.T) {
	dir := t.TempDir()
	testutil.Must(t, os.Mkdir(dir+"/pricer", 0o755))
	runInClone(t, dir, listing.Read(t, page).With("job.yaml").Text)
	own := load(t, dir+"/pricer")
	worker := own.template().Spec.Containers[0]
	for _, c := range []struct{ what, got, want string }{
		{"name", own.job.Name, "pricer"},
		{"app", own.settings.Data["LOGBRAID_APP"], "pricer"},
		{"image", worker.Image, "registry.example.com/pricer:1"},
		{"settings", worker.EnvFrom[0].ConfigMapRef.Name, own.settings.Name},
	} {
		if c.got != c.want {
			t.Errorf("got the %s %q, want %q", c.what, c.got, c.want)
		}
	}
}

// Two workers of a Job finish while the server refuses their app. One waits. The other is killed, so the sidecar prints its
// records. Both logs arrive once the app is allowed.
func TestJobAndSidecarOutlastARefusal(t *testing.T) {
	c := newCluster(t)
	collector := c.startPipeline()
	written := func(part string) int { return count(t, collector.volume("log")+"/app.jsonl", part) }
	harness.Until(t, "the collector to start", func() bool { return written("\n") > 0 })
	c.allowApps("trials")
	const rounds, round = 500, `"logger":"trials.price"`
	finish := func(name string) *pod {
		p := c.pod(load(t, deploy+"kubernetes/job"))
		p.env = []string{"LOGBRAID_APP=pricer", "TRIALS_RESULTS=/var/lib/logbraid"}
		p.spec.Containers[0].Name = name
		p.start(p.spec.Containers[0])
		harness.Until(t, "the last round", func() bool { return count(t, p.volume("buffer")+"/*.txt", "\n") == rounds })
		return p
	}
	finish("waiting")
	killed := finish("killed")
	killed.start(killed.spec.InitContainers[0])
	printed := func(part string) int { return strings.Count(c.docker("logs", c.name+"-drain"), part) }
	harness.Until(t, "the sidecar to start", func() bool { return printed("waiting for SIGTERM") > 0 })
	c.docker("kill", c.name+"-killed")
	c.docker("wait", c.name+"-killed")
	c.docker("kill", "--signal", "TERM", c.name+"-drain")
	harness.Until(t, "the printed records", func() bool { return printed(round) >= rounds })

	c.allowApps("*")
	harness.Until(t, "both logs", func() bool { return written(round) >= 2*rounds })
	if codes := c.docker("wait", c.name+"-waiting", c.name+"-drain"); codes != "0\n0\n" {
		t.Errorf("got the exit codes %q, want 0 from the worker and the sidecar", codes)
	}
	if printed(round) != rounds || written(round) != 2*rounds {
		t.Errorf("got %d printed and %d written records, want %d and %d", printed(round), written(round), rounds, 2*rounds)
	}
}
