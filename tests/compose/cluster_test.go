//go:build integration && linux

package compose

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// testCluster starts deploy/cluster with one command, and goes to four collectors and back.
func (p *project) testCluster() {
	healthy := func(collectors int) {
		for i := range collectors {
			p.awaitHealthy(fmt.Sprint("collector", i+1), 1)
		}
	}
	p.env = append(p.env, "EXTRA_HANDLERS=file://extra.log")
	p.do("up", "--build", "--detach")
	healthy(3)
	for _, n := range []string{"1", "2", "3"} {
		docker(p.t, "cp", p.containers("collector" + n)[0]+":/var/log/logbraid/"+n+"/extra.log", p.t.TempDir())
	}
	p.awaitHealthy("worker", 6)
	out := p.runExecs(readCluster(p.t))
	if !strings.Contains(out["logs"], "round priced") || !strings.Contains(out["stats"], "0-3/12") {
		p.t.Errorf("the listing shows %q", out)
	}
	three := p.env
	p.env = slices.Concat(three, []string{"PARTITIONS_1=0-2", "PARTITIONS_2=3-5", "PARTITIONS_3=6-8", "PARTITIONS_4=9-11"})
	p.do("--profile", "fourth", "up", "--detach")
	healthy(4)
	p.env = three
	p.do("--profile", "fourth", "up", "--detach")
	healthy(3)
	harness.CheckExcept(p.t, p.ledgers, p.stopCluster("1", "2", "3", "4"), checker.OutOfOrder) // a run returns to an earlier file
}

// testOwnServiceInCluster adds the guide's service to the cluster. It goes on logging when the servers stop in turn.
func (p *project) testOwnServiceInCluster() {
	p.env = append(p.env, "WORKERS=0")
	p.write(map[string]string{
		"docker-compose.override.yml": clusterGuide(p.t).With("build: pricer").Text,
		"pricer/Dockerfile":           wrapper(p.t),
	})
	defer os.Remove(filepath.Join(p.dir, "docker-compose.override.yml")) // the other tests share the directory
	p.shell("cd ../..\n" + tagCollector(p.t))
	p.do("up", "--build", "--detach")
	countRecords := func() int {
		out, _ := p.try("exec", "-T", "collector1", "logbraid", "logs", "--app", "pricer", "--dir", "1", "--dir", "2", "--dir", "3")
		return strings.Count(out, "] pricing")
	}
	harness.Until(p.t, "the service's records", func() bool { return countRecords() > 0 })
	for _, server := range []string{"nats1", "nats2", "nats3"} {
		p.do("stop", server)
		before := countRecords()
		harness.Until(p.t, "records without "+server, func() bool { return countRecords() > before+2 })
		p.do("start", server)
		p.awaitHealthy(server, 1)
	}
}

// testFailover starts the guide's failover pair, and kills the active collector.
func (p *project) testFailover() {
	p.env = append(p.env, "WORKERS=12", "PARTITIONS_1=0-9", "PARTITIONS_2=10", "PARTITIONS_3=11") // so that the pair has workers
	p.shell(clusterGuide(p.t).With("--profile failover").Text)
	active, standby := "collector1", "collector1b"
	p.awaitHealthy(active, 1)
	p.awaitHealthy(standby, 1)
	p.awaitHealthy("worker", 12)
	isStandby := func(service string) bool {
		return strings.Contains(docker(p.t, "exec", p.containers(service)[0], "logbraid", "stats"), "failover: standby")
	}
	harness.Until(p.t, "one active collector", func() bool { return isStandby(active) != isStandby(standby) })
	if isStandby(active) {
		active, standby = standby, active
	}
	writes := func(service string) {
		harness.Until(p.t, "records in the log of "+service, func() bool {
			out, _ := execute("", nil, nil, "docker", "exec", p.containers(service)[0], "logbraid", "logs", "--tail", "20")
			return strings.Contains(out, "round priced")
		})
	}
	writes(active)
	docker(p.t, "kill", p.containers(active)[0])
	writes(standby)
	docker(p.t, "start", p.containers(active)[0])
	p.awaitHealthy(active, 1)
	if !isStandby(active) {
		p.t.Errorf("%s has not returned as the standby", active)
	}
	harness.CheckExcept(p.t, p.ledgers, p.stopCluster("1", "1b", "2", "3"), checker.OutOfOrder, checker.Duplicate) // the new collector repeats some
}

// stopCluster stops the workers, waits until the log directories are complete together, and returns copies of their files.
// It turns the workers' results into ledgers.
func (p *project) stopCluster(dirs ...string) checker.Destination {
	p.do("stop", "worker")
	harness.Until(p.t, "the logs to be complete together", func() bool {
		_, err := p.try(append([]string{"exec", "-T", "collector1", "collector", "verify"}, dirs...)...)
		return err == nil
	})
	p.do("--profile", "failover", "stop")
	dir := p.volumes(p.image("worker"), "logs", "results")
	results, _ := filepath.Glob(filepath.Join(dir, "results", "*.txt"))
	logs, _ := filepath.Glob(filepath.Join(dir, "logs", "*", "app.jsonl"))
	if len(results) < 6 || len(logs) != len(dirs) {
		p.t.Fatalf("results %q, logs %q", results, logs)
	}
	for _, file := range results {
		testutil.Must(p.t, ledger(file, p.ledgers))
	}
	return checker.Destination{Path: dir, Files: logs}
}
