//go:build linux

package compose

import (
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/checker"
	"github.com/logbraid/logbraid/tests/harness"
	"github.com/logbraid/logbraid/tests/listing"
)

func guide(t *testing.T) listing.Page { return listing.Read(t, "../../docs/guides/deploy.md") }

// wrapper is the guide's Dockerfile for a program that only prints.
func wrapper(t *testing.T) string { return guide(t).With(`"exec", "--tee"`).Text }

// tagCollector is the guide's command that builds the image from which workers copy logbraid.
func tagCollector(t *testing.T) string { return guide(t).With("--tag logbraid/collector").Text }

// pythonFiles are the files of the guide's Python service, by their paths.
func pythonFiles(t *testing.T) map[string]string {
	page := guide(t)
	return map[string]string{
		"pricer/main.py":              page.With("import logbraid").Text,
		"pricer/Dockerfile":           page.With("FROM python:").Text,
		"docker-compose.override.yml": page.With("build: pricer").Text,
	}
}

// startPython is the guide's commands that build and start that service.
func startPython(t *testing.T) string {
	return tagCollector(t) + guide(t).With("cp -r python/logbraid").Text
}

// readLog and readCluster are the arguments of each "docker compose exec" in the listings that read a log.
func readLog(t *testing.T) [][]string { return execs(guide(t).With("collector logbraid errors")) }

func readCluster(t *testing.T) [][]string {
	return execs(listing.Read(t, "../../docs/guides/several-machines.md").With("cd deploy/cluster"))
}

func execs(l listing.Listing) (all [][]string) {
	for _, m := range regexp.MustCompile(`(?m)^docker compose exec (.*)`).FindAllStringSubmatch(l.Text, -1) {
		all = append(all, strings.Fields(m[1]))
	}
	return all
}

// The slow tests get the listings that they are written for, also where they are skipped.
func TestListingsAreFound(t *testing.T) {
	subcommands := func(execs [][]string) (text string) {
		for _, args := range execs {
			text += args[2] + " "
		}
		return text
	}
	files := pythonFiles(t)
	for _, c := range [][2]string{
		{wrapper(t), `^FROM alpine:(?s:.*)echo table loaded; echo no such row`},
		{startPython(t), `^docker build .*\ncp .*\ndocker compose up .* pricer\n$`},
		{files["pricer/main.py"], `"trial %d priced"`},
		{files["pricer/Dockerfile"], `^FROM python:(?s:.*)/app/main.py`},
		{files["docker-compose.override.yml"], `^services:\n  pricer:\n`},
		{subcommands(readLog(t)), `^logs errors query top page $`},
		{subcommands(readCluster(t)), `^logs query stats $`},
		{guide(t).With("passwords rotate").Text, `^docker compose run .*\ndocker compose restart nats\n$`},
		{guide(t).With("/run/secrets/w1/password").Text, `^docker compose run .*\n$`},
		{guide(t).With("docker cp").Text, `^docker cp .*/app.jsonl \.\n$`},
	} {
		if !regexp.MustCompile(c[1]).MatchString(c[0]) {
			t.Errorf("%s does not match\n%s", c[1], c[0])
		}
	}
}

// shell runs a listing with this project's Compose, without a terminal, and returns its standard output.
func (p *project) shell(script string) string {
	p.t.Helper()
	compose := strings.Join(p.compose, " ") + " --project-name " + p.name
	script = strings.NewReplacer("docker compose run", compose+" run -T", "docker compose", compose).Replace(script)
	out, err := execute(p.dir, p.env, nil, "sh", "-ec", script)
	if err != nil {
		p.t.Fatal(err)
	}
	return out
}

// copyLog copies the log to the host, as the guide shows.
func (p *project) copyLog() {
	p.t.Helper()
	if text := p.shell(guide(p.t).With("docker cp").Text + "cat app.jsonl; rm app.jsonl"); !strings.Contains(text, "round priced") {
		p.t.Errorf("the copy of the log has no record:\n%.2000s", text)
	}
}

// listed runs each "docker compose exec", and returns the output by logbraid's subcommand.
func (p *project) listed(execs [][]string) map[string]string {
	p.t.Helper()
	out := map[string]string{}
	for _, args := range execs {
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

// read does what the guide shows for reading the log. The status page's address holds over a restart.
func (p *project) read() {
	p.t.Helper()
	out := p.listed(readLog(p.t))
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
	healthy := func(collectors int) {
		for i := range collectors {
			p.healthy(fmt.Sprint("collector", i+1), 1)
		}
	}
	p.do("up", "--build", "--detach")
	healthy(3)
	p.healthy("worker", 6)
	out := p.listed(readCluster(p.t))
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
