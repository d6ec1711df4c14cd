//go:build integration && linux

package compose

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func tutorial(t *testing.T) listing.Page { return listing.Read(t, "../../docs/start/tutorial.md") }

// tutorialSteps returns the listings of the tutorial's two parts with Compose.
func tutorialSteps(t *testing.T) (workers, analysts []listing.Listing) {
	return tutorial(t).Between("## 3. Run the same worker under Compose", "## 4. Sum the trades").All(),
		tutorial(t).Between("### Under Compose", "## Next").All()
}

// The tutorial's steps with Compose run as listed, in a new module, and behind a proxy. docs/examples has those with a master.
func TestTutorial(t *testing.T) {
	commands := needCompose(t)
	buildStubImages(t)
	p := newProject(t, newest(commands))
	if strings.HasPrefix(p.do("version", "--short"), "1.") {
		t.Skip("the tutorial needs the compose plugin of docker")
	}
	p.makeOwnRepository("")
	p.useProxy()
	p.write(map[string]string{"subscriber/main.go": testutil.ReadFile(t, "../../docs/examples/sweep/subscriber/main.go")})
	for _, l := range tutorial(t).In("go") {
		if l.File() != "" {
			p.write(map[string]string{l.File(): l.Text})
		}
	}
	module := regexp.MustCompile(`(?m)^go mod .*\n`).FindAllString(tutorial(t).With("go mod init").Text, -1)
	p.shell(strings.Join(module, "") + "go mod tidy")

	workers, analysts := tutorialSteps(t)
	for _, l := range workers {
		p.runTutorialListing(l)
	}
	p.startPlainSubscriber()
	for _, l := range analysts {
		p.runTutorialListing(l)
	}
	p.do("stop", "subscriber")

	// The page's gains vary, so compare them with the log.
	sum := func(flags ...string) string {
		query := []string{"exec", "collector", "logbraid", "query", "count", "sum(gain)", "--logger", "trades", "--csv"}
		_, row, _ := strings.Cut(p.do(append(query, flags...)...), "\n")
		return strings.Replace(row, ",", " trades, gain ", 1)
	}
	subscribed := docker(t, "inspect", "--format", "{{.State.StartedAt}}", p.containers("subscriber")[0])
	for service, want := range map[string]string{"analyst": sum(), "subscriber": sum("--since", subscribed)} {
		if got := p.containerLogs(service); !regexp.MustCompile(`\s` + want + `$`).MatchString(got) {
			t.Errorf("%s: got %q, want %q at the end", service, got[max(0, len(got)-200):], want)
		}
	}
}

// startPlainSubscriber runs the consumer guide's subscriber as a service like the tutorial's analyst.
func (p *project) startPlainSubscriber() {
	p.t.Helper()
	service := tutorial(p.t).With("/app/analyst")
	service.Text = strings.NewReplacer("analyst:", "subscriber:", "/app/analyst", "/app/subscriber").Replace(service.Text)
	p.runTutorialListing(service)
	p.do("up", "--build", "--detach", "subscriber")
	harness.Until(p.t, "the subscription", func() bool { return strings.Contains(p.containerLogs("subscriber"), "subscribed") })
}

func (p *project) runTutorialListing(l listing.Listing) {
	p.t.Helper()
	switch {
	case l.File() != "":
		p.write(map[string]string{l.File(): l.Text})
	case l.Language == "yaml":
		text := testutil.ReadFile(p.t, filepath.Join(p.dir, "docker-compose.yml"))
		p.write(map[string]string{"docker-compose.yml": text + l.Text})
	case l.Language == "console":
		p.awaitOutput(l)
	case strings.Contains(l.Text, "restart collector"):
		start, restart, _ := strings.Cut(l.Text, "docker compose restart")
		p.shell(start)
		p.restartUnderLoad("docker compose restart" + restart)
	default:
		p.shell(l.Text)
	}
}

// restartUnderLoad freezes the workers until the collector is stopping, so that they cannot finish before it on a slow machine.
func (p *project) restartUnderLoad(restart string) {
	p.t.Helper()
	workers, collector := p.containers("worker"), p.containers("collector")[0]
	state := func() string {
		return docker(p.t, "inspect", "--format", "{{.State.Running}} {{.State.StartedAt}}", collector)
	}
	docker(p.t, append([]string{"pause"}, workers...)...)
	p.awaitHealthy("collector", 1)
	before := state()
	command := harness.Start(p.t, harness.Command{Name: "restart", Args: []string{"sh", "-ec", p.adapt(restart)}, Dir: p.dir, Env: p.env})
	harness.Until(p.t, "the collector to stop", func() bool { return state() != before })
	docker(p.t, append([]string{"unpause"}, workers...)...)
	command.WaitOK()
	if codes := docker(p.t, append([]string{"wait"}, workers...)...); codes != "0\n0\n0\n0" {
		p.t.Errorf("got the exit codes %q, want 0 from four workers", codes)
	}
}

// awaitOutput repeats a console listing until it prints what the page shows, since the log and its readers lag behind the workers.
func (p *project) awaitOutput(l listing.Listing) {
	p.t.Helper()
	varying := regexp.MustCompile(`\b(window|gain)[= ]-?\d+|\[\w+\]|\b\d+ (records|lines)\b`)
	want := varying.ReplaceAllString(l.Output(), "...")
	last := ""
	harness.Until(p.t, l.Text, func() bool {
		out, err := execute(p.dir, p.env, nil, "sh", "-ec", p.adapt(l.Script()))
		if out != last {
			p.t.Logf("%s(error: %v)", out, err)
			last = out
		}
		return err == nil && listing.Matches(want, out)
	})
}

// useProxy makes Docker set http_proxy in every container, to a port of the container that nothing listens on.
func (p *project) useProxy() {
	config := p.t.TempDir()
	testutil.WriteFile(p.t, filepath.Join(config, "config.json"), `{"proxies": {"default": {"httpProxy": "http://127.0.0.1:1"}}}`)
	usual := os.Getenv("DOCKER_CONFIG")
	if usual == "" {
		usual = filepath.Join(testutil.Value(os.UserHomeDir()), ".docker")
	}
	testutil.Must(p.t, os.Symlink(filepath.Join(usual, "cli-plugins"), filepath.Join(config, "cli-plugins")))
	p.env = append(p.env, "DOCKER_CONFIG="+config)
}
