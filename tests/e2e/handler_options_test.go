//go:build unix

package e2e

import (
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// warnFromPython logs a warning for each tenant, with a Python expression as handlers=, and returns the script's output.
func (s *terminal) warnFromPython(handlers string) string {
	needs.Program(s.t, "python3")
	module, err := filepath.Abs("../../python")
	testutil.Must(s.t, err)
	testutil.WriteFile(s.t, filepath.Join(s.home, "job.py"), `import logging, logbraid
logging.root.addHandler(logging.NullHandler())
logbraid.setup_logging(dir="logs", handlers=`+handlers+`)
for tenant in "acme", "zeta", "acme":
    logging.getLogger("orders").warning("late", extra={"tenant": tenant})
`)
	return s.run("PYTHONPATH='" + module + "' python3 -B job.py")
}

func (s *terminal) warnFromGo(handlers ...string) {
	cfg := embedded.Config{Dir: s.home + "/logs", Handlers: handlers, ConsoleErr: io.Discard, FSync: "never"}
	m, err := embedded.Start(s.t.Context(), cfg)
	testutil.Must(s.t, err)
	pub, err := m.Publisher("w1")
	testutil.Must(s.t, err)
	for _, tenant := range []string{"acme", "zeta", "acme"} {
		pub.Logger("orders").Warn("late", slog.String("tenant", tenant))
	}
	testutil.Must(s.t, m.Close(s.t.Context()))
}

func TestHandlerOptionsWorkAtEveryEntryPoint(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const (
		defaults = "default://?tz=Asia/Tokyo&layout={time}+{level:5}+{msg}+for={field.tenant}"
		acme     = "file://logs/acme.log?filter=tenant=acme+and+level>=warn&layout={field.tenant}&rotate=6&dated=true"
		program  = ` -- printf '{"level":"warn","msg":"late","tenant":"%s"}\n' acme zeta acme`
	)
	for name, start := range map[string]func(*terminal){
		"flag": func(s *terminal) {
			s.run(fmt.Sprintf("logbraid run --handler %q --handler %q", defaults, acme) + program)
		},
		"variable": func(s *terminal) {
			s.run(fmt.Sprintf("LOGBRAID_HANDLERS='%s %s' logbraid run", defaults, acme) + program)
		},
		"Go":     func(s *terminal) { s.warnFromGo(defaults, strings.Replace(acme, "logs", s.home+"/logs", 1)) },
		"Python": func(s *terminal) { s.warnFromPython(fmt.Sprintf("[%q, %q]", defaults, acme)) },
		"Python text": func(s *terminal) {
			s.warnFromPython(fmt.Sprintf("%q", strings.ReplaceAll(acme+" "+defaults, "+", " ")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTerminal(t)
			start(s)
			for command, want := range map[string]string{
				`grep '"msg":"late"' logs/app.jsonl`: `^(\{"time":"[^"]+Z".*\n){3}$`,
				"grep ' late ' logs/app.log":         `^(\S+\+09:00 WARN  late for=(acme|zeta)\n){3}$`,
				"grep . logs/acme.log*":              `^logs/acme.log:acme\nlogs/acme.log.\d{4}-\d\d-\d\d_0000001:acme\n$`,
			} {
				if got := s.run(command); !regexp.MustCompile(want).MatchString(got) {
					t.Errorf("%s: got\n%s\nwant %s", command, got, want)
				}
			}
		})
	}
}

func TestPythonShowsOnlyAnExplicitConsole(t *testing.T) {
	long.Costly(t)
	s := newTerminal(t)
	for handlers, want := range map[string]string{
		`["default://?layout={msg}"]`:                                        "",
		`["default://", "console://stdout?filter=tenant=zeta&layout={msg}"]`: "late\n",
		`"default:// console://stderr?filter=tenant=zeta&layout={msg}"`:      "late\n",
	} {
		if got := s.warnFromPython(handlers); got != want {
			t.Errorf("%s: got the output %q, want %q", handlers, got, want)
		}
	}
}

func TestJobsThatShareALogCompareWhatTheirHandlersMean(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	start := func(urls string) (*embedded.Master, *strings.Builder) {
		warnings := new(strings.Builder)
		cfg := embedded.Config{Dir: dir, Share: true, FSync: "never"}
		cfg.Diagnostics = diagnostics.Logfmt(warnings, slog.LevelWarn)
		for url := range strings.FieldsSeq(urls) {
			cfg.Handlers = append(cfg.Handlers, strings.Replace(url, "DIR", dir, 1))
		}
		m, err := embedded.Start(t.Context(), cfg)
		testutil.Must(t, err)
		return m, warnings
	}
	leader, _ := start("default:// file://DIR/a.log?filter=n=1")
	for urls, wantWarning := range map[string]bool{
		"file://DIR/a.log?filter=n=1 json://DIR/app.jsonl file://DIR/app.log": false,
		"file://DIR/a.log?filter=n=2 default://":                              true,
		"file://DIR/a.log?filter=n=1 default://?every=24h":                    true,
	} {
		m, warnings := start(urls)
		testutil.Must(t, m.Close(t.Context()))
		if strings.Contains(warnings.String(), "has other handlers") != wantWarning {
			t.Errorf("%s: got %q, want a warning: %v", urls, warnings, wantWarning)
		}
	}
	testutil.Must(t, leader.Close(t.Context()))
}

func TestSharingJobDoesNotChangeKeep(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	leader, err := embedded.Start(t.Context(), embedded.Config{Dir: dir, Share: true, Keep: "30d"})
	testutil.Must(t, err)
	for keep, wantWarning := range map[string]bool{"": false, "30d": false, "1MiB": true} {
		warnings := new(strings.Builder)
		cfg := embedded.Config{Dir: dir, Share: true, Keep: keep, Diagnostics: diagnostics.Logfmt(warnings, slog.LevelWarn)}
		m, err := embedded.Start(t.Context(), cfg)
		testutil.Must(t, err)
		testutil.Must(t, m.Close(t.Context()))
		if got := leader.Stats().Collector.Log.Keep; got != "30d" || strings.Contains(warnings.String(), "LOGBRAID_KEEP") != wantWarning {
			t.Errorf("%q: got the limit %q and %q, want 30d and a warning: %v", keep, got, warnings, wantWarning)
		}
	}
	testutil.Must(t, leader.Close(t.Context()))
}
