//go:build linux

package compose

import (
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/tests/checker"
	"github.com/logbraid/logbraid/tests/harness"
)

// listed runs each "docker compose exec" of a page, and returns the output by the collector's subcommand.
func (p *project) listed(page string) map[string]string {
	p.t.Helper()
	out := map[string]string{}
	for _, m := range regexp.MustCompile(`(?m)^docker compose exec ([^#\n]*)`).FindAllStringSubmatch(page, -1) {
		args := strings.Fields(m[1])
		if args[2] == "top" {
			term := harness.OnTerminal(p.t, exec.Command("docker", append([]string{"exec", "-it", p.containers(args[0])[0]}, args[1:]...)...))
			term.Shows("w1")
			term.Press("q")
			continue
		}
		out[args[2]] = p.do(append([]string{"exec", "-T"}, args...)...)
	}
	return out
}

// read does what the how-to shows for reading the log. The status page's address holds over a restart.
func (p *project) read() {
	p.t.Helper()
	out := p.listed(howTo(p.t))
	for command, want := range map[string]string{"logs": "trials.price", "errors": "no such row", "query": "w1", "page": "http://127.0.0.1:9464/"} {
		if !strings.Contains(out[command], want) {
			p.t.Fatalf("collector %s does not show %q:\n%s", command, want, out[command])
		}
	}
	id := p.containers("collector")[0]
	docker(p.t, "restart", id)
	address := strings.Replace(strings.TrimSpace(out["page"]), "127.0.0.1:9464", docker(p.t, "port", id, "9464"), 1)
	jar, _ := cookiejar.New(nil)
	harness.Until(p.t, "the status page", func() bool {
		answer, err := (&http.Client{Jar: jar}).Get(address)
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		return answer.StatusCode == http.StatusOK
	})
}

// testCluster starts deploy/cluster with one command, and goes to four collectors and back.
func (p *project) testCluster() {
	page, err := os.ReadFile("../../docs/guides/several-machines.md")
	if err != nil {
		p.t.Fatal(err)
	}
	healthy := func(collectors int) {
		for i := range collectors {
			p.healthy(fmt.Sprint("collector", i+1), 1)
		}
	}
	p.do("up", "--build", "--detach")
	healthy(3)
	p.healthy("worker", 6)
	out := p.listed(string(page))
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
	p.do("stop", "worker")
	harness.Until(p.t, "the logs to be complete together", func() bool {
		_, err := p.try("exec", "-T", "collector1", "collector", "verify", "1", "2", "3", "4")
		return err == nil
	})
	p.do("stop")
	dir := p.volumes(p.image("worker"), "logs", "results")
	results, _ := filepath.Glob(filepath.Join(dir, "results", "*.txt"))
	logs, _ := filepath.Glob(filepath.Join(dir, "logs", "*", "app.jsonl"))
	if len(results) < 6 || len(logs) != 4 {
		p.t.Fatalf("results %q, logs %q", results, logs)
	}
	for _, file := range results {
		if err := ledger(file, p.ledgers); err != nil {
			p.t.Fatal(err)
		}
	}
	harness.CheckBut(p.t, p.ledgers, checker.Destination{Path: dir, Files: logs}, checker.Disorder) // a run returns to an earlier file
}
