//go:build unix

package frontends

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"runtime/debug"

	"github.com/go-logr/logr"
	"github.com/hashicorp/go-hclog"
	"github.com/rs/zerolog"
	"github.com/sirupsen/logrus"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"k8s.io/klog/v2"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/frontends/results"
)

// programEnv names the program that this binary is, and linkedEnv has it use the library.
const programEnv, linkedEnv = "FRONTENDS_TEST_PROGRAM", "FRONTENDS_TEST_LINKED"

func init() {
	if p, ok := programs[os.Getenv(programEnv)]; ok {
		otherMain = func() int { return p.main(os.Getenv(linkedEnv) != "") }
	}
}

// A program marks each thing that it logs with a word of its own, "mark-...".
type program struct {
	groups int  // of warnings and errors
	master bool // linked, it writes its log itself
	run    func(l link) (code int)
}

func (p program) main(linked bool) int {
	var l link
	var err error
	ctx := context.Background()
	if linked && p.master {
		if l.master, err = embedded.FromEnv(ctx); err != nil {
			log.Fatal(err)
		}
		defer l.master.Close(ctx)
	}
	if linked {
		if l.pub, err = publisher.FromEnv(); err != nil {
			log.Fatal(err)
		}
		defer l.pub.Close(ctx)
	}
	return p.run(l)
}

// A link is what a program has of logbraid: nothing, unless it is linked.
type link struct {
	pub    *publisher.Publisher
	master *embedded.Master
}

func (l link) handler() slog.Handler {
	if l.pub == nil {
		return slog.NewJSONHandler(os.Stderr, nil)
	}
	return l.pub.SlogHandler()
}

func (l link) writer() io.Writer {
	if l.pub == nil {
		return os.Stderr
	}
	return l.pub.Writer(publisher.LineOptions{})
}

// setDefault is the README's line.
func (l link) setDefault() {
	if l.pub != nil {
		slog.SetDefault(slog.New(l.pub.SlogHandler()))
	}
}

// causes differ in more than a word, as those of real errors do.
var causes = []error{
	errors.New("mark-refused: connection refused"), errors.New("mark-refused: connection refused"),
	errors.New("open orders.csv: permission denied (mark-denied)"), errors.New("mark-full, so no space is left on the device"),
}

func servePanic(errorLog *log.Logger) {
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("mark-handler") }))
	s.Config.ErrorLog = errorLog
	s.Start()
	defer s.Close()
	for range 2 {
		_, err := http.Get(s.URL)
		fmt.Fprintln(results.File, err != nil)
	}
}

var programs = map[string]program{
	"HTTP server": {groups: 2, run: func(l link) int {
		l.setDefault()
		log.Print("mark-listening")
		log.Print("[ERROR] mark-cache is not reachable")
		servePanic(nil)
		return 0
	}},
	"ErrorLog": {groups: 1, run: func(l link) int {
		servePanic(log.New(l.writer(), "", log.LstdFlags))
		return 0
	}},
	"package log": {groups: 3, run: func(l link) int {
		l.setDefault()
		log.Print("WARNING: mark-disk is almost full")
		log.Printf("panic: %v\n%s", "mark-recovered", debug.Stack())
		log.Fatal("[ERROR] giving up on mark-input")
		return 0
	}},
	"slog with err": {groups: 3, run: func(l link) int {
		for _, err := range causes {
			slog.New(l.handler()).Error("job failed", "err", err)
		}
		return 4
	}},
	"logr": {groups: 3, run: func(l link) int {
		ctl := logr.FromSlogHandler(l.handler()).WithName("ctl").WithName("pods")
		ctl.Info("mark-synced")
		ctl.V(1).Info("mark-detail")
		for _, err := range causes {
			ctl.Error(err, "sync failed")
		}
		return 0
	}},
	"klog": {groups: 3, run: func(l link) int {
		if l.pub != nil {
			klog.SetSlogLogger(slog.New(l.pub.SlogHandler()))
		}
		defer klog.Flush()
		klog.InfoS("mark-synced")
		for _, err := range causes {
			klog.ErrorS(err, "sync failed")
		}
		return 0
	}},
	"hclog": {groups: 2, run: func(l link) int {
		h := hclog.New(&hclog.LoggerOptions{Name: "vault", Output: l.writer()})
		h.Info("mark-unsealed")
		h.Warn("mark-lease is about to expire")
		h.Error("cannot mount mark-volume", "error", errors.Join(errors.New("mark-first"), errors.New("mark-second")))
		return 0
	}},
	"zap and zerolog": {groups: 2, run: func(l link) int {
		encoder := zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig())
		zap.New(zapcore.NewCore(encoder, zapcore.AddSync(l.writer()), zap.InfoLevel)).Error("load failed", zap.Error(causes[0]))
		z := zerolog.New(l.writer())
		z.Fatal().Err(causes[2]).Msg("cannot go on")
		return 0
	}},
	"keeps its output": {groups: 2, run: func(l link) int {
		if l.pub == nil {
			slog.SetDefault(slog.New(slog.NewTextHandler(os.Stderr, nil)))
		} else {
			text := slog.NewTextHandler(publisher.Unlogged(os.Stderr), nil)
			slog.SetDefault(slog.New(slog.NewMultiHandler(text, l.pub.SlogHandler())))
			logrus.AddHook(l.pub.LogrusHook())
		}
		logrus.SetOutput(os.Stdout)
		slog.Info("mark-paid", "amount", 10)
		slog.Warn("mark-late", "amount", 1)
		logrus.WithField("amount", 5).Error("mark-refund")
		fmt.Println("mark-printed")
		return 0
	}},
	"package-level state": {groups: 1, master: true, run: func(l link) int {
		for i := range 3 {
			fmt.Fprintf(results.File, "job,%d\n", i)
			args := []string{"-c", "echo ERROR: mark-row is bad >&2"}
			var err error
			if l.master != nil {
				err = l.master.Command(context.Background(), "w", "sh", args...).Run()
			} else {
				cmd := exec.Command("sh", args...)
				cmd.Stderr = os.Stderr
				err = cmd.Run()
			}
			if err != nil {
				return 1
			}
		}
		return 0
	}},
}
