//go:build integration

package vm

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// fromGuide returns the listing of the systemd guide that contains text.
func fromGuide(t *testing.T, text string) string {
	t.Helper()
	return listing.Read(t, "../../docs/guides/systemd.md").With(text).Text
}

// A service is one of the guide's units for a wrapped command.
type service struct {
	name     string
	program  string // the file of testdata that becomes /usr/local/bin/NAME, if any
	settings string // added to the unit
}

func (s service) dir() string { return "/var/log/" + s.name }
func (s service) log() string { return s.dir() + "/app.jsonl" }

// start starts the service with an empty log.
func (s service) start(t *testing.T) {
	t.Helper()
	needGuest(t)
	if s.program != "" {
		asRoot(t, fmt.Sprintf("install testdata/%s /usr/local/bin/%s", s.program, s.name))
	}
	testutil.WriteFile(t, "/etc/systemd/system/"+s.name+".service", fromGuide(t, "LogsDirectory="+s.name)+s.settings+"\n")
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(asRoot(t, fmt.Sprintf("journalctl --lines 30 --unit %s; tail %s || true", s.name, s.log())))
		}
		asRoot(t, fmt.Sprintf("systemctl stop %s; rm -r %s", s.name, s.dir()))
	})
	asRoot(t, "systemctl daemon-reload; systemctl start "+s.name)
}

// restartAndStop lets the service get to work twice.
func (s service) restartAndStop(t *testing.T) {
	t.Helper()
	for i, verb := range []string{"restart", "stop"} {
		awaitText(t, s.log(), `"msg":"working"`, i+1)
		asRoot(t, "systemctl "+verb+" "+s.name)
	}
}

func checkNoErrors(t *testing.T, dir string) {
	t.Helper()
	if errors := asRoot(t, "logbraid logs --level error --dir "+dir); errors != "" {
		t.Errorf("want no errors, got:\n%s", errors)
	}
	checkComplete(t, asRoot(t, "logbraid verify --dir "+dir))
}

func TestServiceRestartIsNoError(t *testing.T) {
	for name, s := range map[string]service{
		"loop":   {name: "etl", program: "loop.sh"},
		"pool":   {name: "etl", program: "pool.py"},
		"server": {name: "shop", settings: "WorkingDirectory=" + testdata},
	} {
		t.Run(name, func(t *testing.T) {
			s.start(t)
			s.restartAndStop(t)
			checkNoErrors(t, s.dir())
			checkContains(t, asRoot(t, "systemctl show --property ActiveState "+s.name), "inactive")
		})
	}
}

// The guide warns of this.
func TestKillModeMixedKillsTheRelayOfALoop(t *testing.T) {
	s := service{name: "etl", program: "loop.sh", settings: "KillMode=mixed"}
	s.start(t)
	s.restartAndStop(t)
	checkContains(t, testutil.ReadFile(t, s.log()), "output may be missing")
}

func TestServiceNamesOutOfMemoryKillAndGoesOn(t *testing.T) {
	s := service{name: "etl", program: "pool.py", settings: "MemoryMax=200M\nEnvironment=MEGABYTES=400"}
	s.start(t)
	awaitText(t, s.log(), `"msg":"going on"`, 1)
	awaitText(t, s.log(), "SIGKILL", 1)
	checkContains(t, asRoot(t, "logbraid errors --dir "+s.dir()), "SIGKILL (out of memory) with trial=1")
	asRoot(t, "systemctl is-active "+s.name)
}

func TestCollectorUnitSurvivesRestartAndKill(t *testing.T) {
	needGuest(t)
	const dir = "/var/log/logbraid"
	startAsRoot(t, "exec nats-server --addr 127.0.0.1 --port 4222")
	t.Cleanup(func() { asRoot(t, "systemctl stop logbraid-collector") })
	// The guest has no Go, and the collector is already where the guide builds it.
	asRoot(t, `cd /src; go() { test -x "$3"; }`+"\n"+fromGuide(t, "systemctl enable"))

	// If the sandbox hid the boot ID, recovery would take a kill during a commit for a power cut.
	bootID := strings.TrimSpace(testutil.ReadFile(t, "/proc/sys/kernel/random/boot_id"))
	checkContains(t, testutil.ReadFile(t, dir+"/.logbraid/lock"), bootID)

	job := startAsRoot(t, "HOME=/root LOGBRAID_NATS_URL=nats://127.0.0.1:4222 "+wrappedCommand)
	logged := 0
	for _, verb := range []string{"restart", "kill --signal KILL"} {
		job.Send(fmt.Sprint(logged + 150))
		awaitText(t, dir+"/app.jsonl", stepField(logged+1), 1)
		asRoot(t, "systemctl "+verb+" logbraid-collector")
		logged += 150
	}
	job.Send(fmt.Sprint(logged + 1))
	job.CloseInput()
	job.WaitOK()

	checkSteps(t, testutil.ReadFile(t, dir+"/app.jsonl"), logged+1)
	checkNoErrors(t, dir)
}
