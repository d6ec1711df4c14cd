package frontends

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	plog "github.com/phuslu/log"
	"github.com/rs/zerolog"
	"github.com/sirupsen/logrus"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/canary"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const childEnv = "FRONTENDS_TEST_CHILD"

// otherMain, if set, is what this process does instead of testing.
var otherMain func() int

func TestMain(m *testing.M) {
	canary.RunIfAsked(masqRules)
	if otherMain != nil {
		os.Exit(otherMain())
	}
	if name := os.Getenv(childEnv); name != "" {
		p, err := publisher.FromEnv()
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(9)
		}
		fatalCalls[name](p)
		os.Exit(8) // it should have ended
	}
	hermetic.Run(m.Run)
}

// fatalCalls end the process in each library's way, without closing the publisher.
var fatalCalls = map[string]func(p *publisher.Publisher){
	"zap": func(p *publisher.Publisher) {
		core := zapcore.NewCore(zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig()), p.Writer(publisher.LineOptions{}), zap.DebugLevel)
		zap.New(core).Fatal("last words")
	},
	"zap panic": func(p *publisher.Publisher) {
		core := zapcore.NewCore(zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig()), p.Writer(publisher.LineOptions{}), zap.DebugLevel)
		zap.New(core).Panic("last words")
	},
	"zerolog": func(p *publisher.Publisher) {
		l := zerolog.New(p.Writer(publisher.LineOptions{}))
		l.Fatal().Msg("last words")
	},
	"phuslu": func(p *publisher.Publisher) {
		l := plog.Logger{Level: plog.DebugLevel, Writer: plog.IOWriter{Writer: p.Writer(publisher.LineOptions{})}}
		l.Fatal().Msg("last words")
	},
	"logrus, written": func(p *publisher.Publisher) {
		l := logrus.New()
		l.SetFormatter(&logrus.JSONFormatter{})
		l.SetOutput(p.Writer(publisher.LineOptions{}))
		l.Fatal("last words")
	},
	"logrus, hooked": func(p *publisher.Publisher) {
		p.InstallLogrus(logrus.StandardLogger())
		logrus.Fatal("last words")
	},
	"logrus panic": func(p *publisher.Publisher) {
		p.InstallLogrus(logrus.StandardLogger())
		logrus.Panic("last words")
	},
	"logrus exit": func(p *publisher.Publisher) {
		p.InstallLogrus(logrus.StandardLogger())
		logrus.Warn("last words")
		logrus.Exit(1)
	},
	"slog": func(p *publisher.Publisher) {
		slog.New(p.SlogHandler()).Log(context.Background(), slog.LevelError+4, "last words")
		p.Flush(context.Background()) // slog does not end the process, so this does not wait by itself
		os.Exit(1)
	},
	"main": func(*publisher.Publisher) {
		publisher.Main(func(context.Context, *publisher.Publisher) error { return errors.New("last words") })
	},
	"main panics": func(*publisher.Publisher) {
		publisher.Main(func(context.Context, *publisher.Publisher) error { panic("last words") })
	},
	"panic behind a deferred Close": func(p *publisher.Publisher) {
		defer p.Close(context.Background())
		panic("last words")
	},
}

// The children have no buffer file: what did not reach the collector before the end is gone.
func TestFatalRecordArrivesBeforeExit(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "app.jsonl")
	ctx := context.Background()
	m, err := embedded.Start(ctx, embedded.Config{Dir: dir, Handlers: []string{"json://" + file}})
	testutil.Must(t, err)
	defer m.Close(ctx)
	for name := range fatalCalls {
		t.Run(name, func(t *testing.T) {
			worker := strings.NewReplacer(" ", "-", ",", "").Replace(name)
			cmd := exec.Command(os.Args[0])
			cmd.Env = slices.DeleteFunc(append(os.Environ(), m.WorkerEnv(worker)...), func(v string) bool {
				return strings.HasPrefix(v, "LOGBRAID_BUFFER_DIR=")
			})
			cmd.Env = append(cmd.Env, childEnv+"="+name)
			out, err := cmd.CombinedOutput()
			if code := cmd.ProcessState.ExitCode(); code == 0 || code == 8 || code == 9 {
				t.Errorf("%v\n%s", err, out)
			}
			text, err := os.ReadFile(file)
			testutil.Must(t, err)
			said := slices.ContainsFunc(slices.Collect(bytes.Lines(text)), func(line []byte) bool {
				return bytes.Contains(line, []byte("last words")) && bytes.Contains(line, []byte(`"worker":"`+worker+`"`))
			})
			if !said {
				t.Errorf("nothing in the file\n%s", out)
			}
		})
	}
}
