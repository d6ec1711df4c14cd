//go:build integration && linux

package compose

import (
	"net/http"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func guide(t *testing.T) listing.Page { return listing.Read(t, "../../docs/guides/compose.md") }

func clusterGuide(t *testing.T) listing.Page {
	return listing.Read(t, "../../docs/guides/scaling.md")
}

// pushImages is the Kubernetes guide's script that builds and pushes the images.
func pushImages(t *testing.T) string {
	return listing.Read(t, "../../docs/guides/kubernetes.md").With("for image in").Text
}

// wrapper is the guide's Dockerfile for a program that only prints.
func wrapper(t *testing.T) string { return guide(t).With("FROM alpine:").Text }

// goDockerfile is the guide's Dockerfile for a Go worker.
func goDockerfile(t *testing.T) string { return guide(t).With(`CMD ["/worker"]`).Text }

// withoutWrapper returns a Dockerfile whose program is the container's first process.
func withoutWrapper(dockerfile string) string {
	return regexp.MustCompile(`(?m)^(COPY --from|ENTRYPOINT).*\n`).ReplaceAllString(dockerfile, "")
}

// goWorker is the program to which the guide's section on Go workers links.
func goWorker(t *testing.T) string { return testutil.ReadFile(t, "../../docs/examples/pricer/main.go") }

// includeLine is the first line of the guide's Compose file.
func includeLine(t *testing.T) string {
	return strings.SplitAfter(guide(t).With("include:").Text, "\n")[0]
}

// tagCollector is the guide's command that builds the image from which workers copy logbraid, for use inside the clone.
func tagCollector(t *testing.T) string {
	command, _, _ := strings.Cut(startOwnServices(t), " logbraid\n")
	return command + " .\n"
}

// startOwnServices is the guide's commands that build and start the services of the user's repository.
func startOwnServices(t *testing.T) string { return guide(t).With("--tag logbraid/collector").Text }

// readLog and readCluster are the arguments of each "docker compose exec" in the listings that read a log.
func readLog(t *testing.T) [][]string { return execs(guide(t).With("collector logbraid errors")) }

func readCluster(t *testing.T) [][]string { return execs(clusterGuide(t).With("cd deploy/cluster")) }

func execs(l listing.Listing) (all [][]string) {
	for _, m := range regexp.MustCompile(`(?m)^docker compose exec (.*)`).FindAllStringSubmatch(l.Text, -1) {
		all = append(all, strings.Fields(m[1]))
	}
	return all
}

// The slow tests get the listings that they are written for, also where they are skipped.
func TestGuideCodeBlocksAreFound(t *testing.T) {
	subcommands := func(execs [][]string) (text string) {
		for _, args := range execs {
			text += args[2] + " "
		}
		return text
	}
	ownServiceFiles(t)
	endingsTable(t)
	tutorialSteps(t)
	readRemoteListings(t)
	for _, c := range [][2]string{
		{startOwnServices(t), `^docker build .* logbraid\ndocker compose up .*\n$`},
		{includeLine(t), `^include: `},
		{guide(t).With("COMPOSE_FILE=").Text, `^(\w+=.*\n)+$`},
		{guide(t).With("mem_limit: 1g").Text, `^services:\n  collector:\n`},
		{guide(t).With("mod init").Text, `\nCGO_ENABLED.* -o worker\n$`},
		{subcommands(readLog(t)), `^logs errors query top page $`},
		{subcommands(readCluster(t)), `^logs query stats $`},
		{guide(t).With("passwords rotate").Text, `^docker compose run .*\ndocker compose restart nats\n$`},
		{guide(t).With("/run/secrets/w1/password").Text, `^docker compose run .*\n$`},
		{guide(t).With("worker drain").Text, `^docker compose run .*\n$`},
		{guide(t).With("page.json").Text, `^docker compose run .* myproject_logs:.*\ndocker compose restart collector\n$`},
		{guide(t).With("/app.jsonl .").Text, `^docker cp .*/app.jsonl \.\n$`},
		{strings.Join(exampleCommands(t), ""), `^docker compose up .*\ndocker compose logs .*\n$`},
		{guide(t).With("analyst down").Text, `^docker compose .* up .*\ndocker compose .* down\n$`},
		{pushImages(t), exampleRegistry},
		{clusterGuide(t).With("build: pricer").Text, `^services:\n  pricer:\n`},
		{clusterGuide(t).With("--profile failover").Text, `^FAILOVER=.* docker compose .* up .*\n$`},
	} {
		if !regexp.MustCompile(c[1]).MatchString(c[0]) {
			t.Errorf("%s does not match\n%s", c[1], c[0])
		}
	}
}

// shell runs a listing with this project's Compose, without a terminal, and returns its standard output.
func (p *project) shell(script string) string {
	p.t.Helper()
	out, err := execute(p.dir, p.env, nil, "sh", "-ec", p.adapt(script))
	testutil.Must(p.t, err)
	return out
}

func (p *project) adapt(script string) string {
	compose := strings.Join(p.compose, " ") + " --project-name " + p.name
	return strings.NewReplacer("docker compose run", compose+" run -T", "docker compose", compose).Replace(script)
}

// exampleCommands returns the README's commands that start the example and follow its log.
func exampleCommands(t *testing.T) []string {
	return strings.SplitAfter(listing.Read(t, "../../README.md").With("logs --follow").Text, "\n")
}

// follow runs a command until it has printed an error and an info record of the example workers.
func (p *project) follow(command string) {
	p.t.Helper()
	logs := harness.Start(p.t, harness.Command{Name: "logs", Args: []string{"sh", "-c", "exec " + p.adapt(command)}, Dir: p.dir, Env: p.env})
	defer logs.Kill()
	for _, record := range []string{`ERROR trials\.price.* round does not converge `, `INFO  trials\.price.* round priced `} {
		want := regexp.MustCompile(record)
		harness.Until(p.t, command+"to print "+record, func() bool { return want.MatchString(logs.Stdout()) })
	}
}

// copyLog copies the log to the host, as the guide shows.
func (p *project) copyLog() {
	p.t.Helper()
	if text := p.shell(guide(p.t).With("/app.jsonl .").Text + "cat app.jsonl; rm app.jsonl"); !strings.Contains(text, "round priced") {
		p.t.Errorf("the copy of the log has no record:\n%.2000s", text)
	}
}

// runExecs runs each "docker compose exec", and returns the output by logbraid's subcommand.
func (p *project) runExecs(execs [][]string) map[string]string {
	p.t.Helper()
	out := map[string]string{}
	for _, args := range execs {
		if args[2] == "top" {
			term := harness.OnTerminal(p.t, exec.Command("docker", append([]string{"exec", "-it", p.containers(args[0])[0]}, args[1:]...)...))
			term.WaitForScreen("w1")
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
	out := p.runExecs(readLog(p.t))
	for command, want := range map[string]string{"logs": "trials.price", "errors": "no such row", "query": "w1", "page": "http://127.0.0.1:9464/"} {
		if !strings.Contains(out[command], want) {
			p.t.Fatalf("collector %s does not show %q:\n%s", command, want, out[command])
		}
	}
	id := p.containers("collector")[0]
	docker(p.t, "restart", id)
	address := strings.Replace(strings.TrimSpace(out["page"]), "127.0.0.1:9464", docker(p.t, "port", id, "9464"), 1)
	harness.Until(p.t, "the status page", func() bool {
		answer, err := http.Get(address)
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		return answer.StatusCode == http.StatusOK
	})
}
