package publisher_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"log/slog"
	"os"
	"os/exec"
	"runtime/debug"
	"strings"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
)

// console replaces publisher.FromEnv in these examples. It has no server, so records go to the console, and it omits their
// time, which varies.
func console(cfg publisher.Config) *publisher.Publisher {
	cfg.App, cfg.Worker, cfg.Console = "etl", "w1", timeStripper{os.Stdout}
	pub, err := publisher.New(cfg)
	if err != nil {
		panic(err)
	}
	return pub
}

type timeStripper struct{ w io.Writer }

func (u timeStripper) Write(line []byte) (int, error) {
	_, rest, _ := bytes.Cut(line, []byte(" "))
	u.w.Write(rest)
	return len(line), nil
}

// A worker. The master, or you, have set LOGBRAID_NATS_URL and related variables. Without them the records go to the
// console.
func Example() {
	pub, err := publisher.FromEnv()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	defer pub.Close(context.Background()) // delivers everything, and logs a panic

	slog.SetDefault(slog.New(pub.SlogHandler())) // slog, and package log
	pub.InstallLogrus(logrus.StandardLogger())   // logrus

	slog.Info("table loaded", "rows", 120)
	logrus.WithField("rows", 120).Info("table loaded")
}

func ExamplePublisher_SlogHandler() {
	pub := console(publisher.Config{})
	defer pub.Close(context.Background())

	l := slog.New(pub.SlogHandler()) // and slog.SetDefault(l)
	l.Info("started", "workers", 4)

	load := l.With("logger", "etl.load") // a logger with a name
	load.Warn("slow", slog.Group("http", "ms", 812))
	// Output:
	// INFO  [w1] started workers=4
	// WARN  etl.load[w1] slow http={"ms":812}
}

func ExamplePublisher_InstallLogrus() {
	pub := console(publisher.Config{})
	defer pub.Close(context.Background())

	l := logrus.New() // or logrus.StandardLogger()
	pub.InstallLogrus(l)
	l.WithField("rows", 120).Info("table loaded")

	load := l.WithField("logger", "etl.load") // a logger with a name
	load.WithError(io.ErrUnexpectedEOF).Error("cannot read")
	// Output:
	// INFO  [w1] table loaded rows=120
	// ERROR etl.load[w1] cannot read error="unexpected EOF"
}

// zap, zerolog and others write lines of JSON.
func ExamplePublisher_Writer() {
	pub := console(publisher.Config{})
	defer pub.Close(context.Background())

	// zerolog.New(w)
	// zap.New(zapcore.NewCore(encoder, w, zap.InfoLevel))
	w := pub.Writer(publisher.LineOptions{})
	fmt.Fprintln(w, `{"level":"warn","ts":1795255200.25,"logger":"db","msg":"slow query","ms":812}`)

	// Package log writes text.
	old := log.New(pub.Writer(publisher.LineOptions{Logger: "legacy"}), "", 0)
	old.Print("row loaded")
	// Output:
	// WARN  db[w1] slow query ms=812
	// INFO  legacy[w1] row loaded
}

func ExamplePublisher_Logger() {
	pub := console(publisher.Config{})
	defer pub.Close(context.Background())

	log := pub.Logger("etl.load").With(slog.String("table", "orders"))
	log.Info("rows loaded", slog.Int("rows", 120))
	log.Error("cannot load", slog.Any("error", io.ErrUnexpectedEOF))
	// Output:
	// INFO  etl.load[w1] rows loaded table=orders rows=120
	// ERROR etl.load[w1] cannot load table=orders error="unexpected EOF"
}

// An attribute "stack" is the record's stack trace, in every front end.
func ExampleLogger_Error_stack() {
	pub := console(publisher.Config{})
	defer pub.Close(context.Background())
	log := pub.Logger("etl")

	for _, file := range []string{"a.csv", "b.csv"} {
		func() {
			defer func() {
				if v := recover(); v != nil { // continue with the next file
					log.Error("file skipped", slog.String("file", file), slog.Any("error", v), slog.String("stack", string(debug.Stack())))
				}
			}()
			read(file)
		}()
	}
}

func read(string) {}

func ExamplePublisher_SetLevel() {
	pub := console(publisher.Config{Levels: "warn,etl=info"}) // or LOGBRAID_LEVELS
	defer pub.Close(context.Background())

	load := pub.Logger("etl.load")
	load.Debug("not logged")
	pub.SetLevel("etl.load", record.Debug) // from now on, in all goroutines
	load.Debug("logged")
	fmt.Println(pub.Level("etl.store"), pub.Level("web"))
	// Output:
	// DEBUG etl.load[w1] logged
	// info warn
}

// Fields identify the trial. They are on every record of the process, and on the record of its crash or death.
func ExampleConfig_fields() {
	pub := console(publisher.Config{Fields: "trial=17 fold=3"}) // or LOGBRAID_FIELDS
	defer pub.Close(context.Background())

	slog.New(pub.SlogHandler()).Info("trained", "loss", 0.25)
	// Output:
	// INFO  [w1] trained trial=17 fold=3 loss=0.25
}

func ExampleConfig_replaceAttr() {
	pub := console(publisher.Config{
		ReplaceAttr: func(groups []string, a slog.Attr) slog.Attr {
			switch a.Key {
			case "password", "token":
				a.Value = slog.StringValue("***")
			}
			return a
		},
	})
	defer pub.Close(context.Background())

	slog.New(pub.SlogHandler()).Info("login", "user", "alice", "password", "1234")
	fmt.Fprintln(pub.Writer(publisher.LineOptions{}), `{"msg":"request","header":{"token":"5678"}}`)
	// Output:
	// INFO  [w1] login user=alice password=***
	// INFO  [w1] request header={"token":"***"}
}

type traceKey struct{}

func ExampleConfig_contextAttrs() {
	pub := console(publisher.Config{
		ContextAttrs: func(ctx context.Context) []slog.Attr {
			if id, ok := ctx.Value(traceKey{}).(string); ok { // or what your tracing library offers
				return []slog.Attr{slog.String("trace_id", id)}
			}
			return nil
		},
	})
	defer pub.Close(context.Background())

	ctx := context.WithValue(context.Background(), traceKey{}, "4bf92f3577b34da6")
	slog.New(pub.SlogHandler()).InfoContext(ctx, "request served")
	// Output:
	// INFO  [w1] request served trace_id=4bf92f3577b34da6
}

// Another program's output becomes records. A stack trace becomes a single record.
func ExamplePublisher_Lines() {
	pub := console(publisher.Config{})
	defer pub.Close(context.Background())

	printed := strings.NewReader(`starting
{"level":"warning","message":"low on space","free":7}
Traceback (most recent call last):
  File "job.py", line 3, in <module>
    run()
ZeroDivisionError: division by zero
`)
	if err := pub.Lines(context.Background(), printed, publisher.LineOptions{Logger: "job"}); err != nil {
		fmt.Println(err)
	}
	// Output:
	// INFO  job[w1] starting
	// WARN  job[w1] low on space free=7
	// ERROR job[w1] ZeroDivisionError: division by zero error="ZeroDivisionError: division by zero"
	//     Traceback (most recent call last):
	//       File "job.py", line 3, in <module>
	//         run()
	//     ZeroDivisionError: division by zero
}

func ExamplePublisher_Lines_command() {
	publisher.Main(func(ctx context.Context, pub *publisher.Publisher) error {
		cmd := exec.CommandContext(ctx, "python3", "job.py")
		stderr, err := cmd.StderrPipe()
		if err != nil {
			return err
		}
		if err := cmd.Start(); err != nil {
			return err
		}
		// Read to the end before Wait, which closes the pipe.
		if err := pub.Lines(ctx, stderr, publisher.LineOptions{Logger: "job", Level: record.Warn}); err != nil {
			return err
		}
		return cmd.Wait()
	})
}

func ExampleMain() {
	// func main() { publisher.Main(run) }
	run := func(ctx context.Context, pub *publisher.Publisher) error {
		log := pub.Logger("etl")
		log.Info("at work")
		<-ctx.Done() // SIGINT or SIGTERM
		log.Info("shutting down")
		return nil
	}
	publisher.Main(run) // does not return
}

func ExampleWithFields() {
	pub := console(publisher.Config{})
	defer pub.Close(context.Background())
	logger := slog.New(pub.SlogHandler())

	ctx := publisher.WithFields(context.Background(), "trial", 17)
	logger.InfoContext(ctx, "epoch done", "loss", 0.25)
	// Output: INFO  [w1] epoch done loss=0.25 trial=17
}

// Each trial is a task. If the process dies in one, the record of its death names that trial.
func ExampleDo() {
	pub := console(publisher.Config{})
	defer pub.Close(context.Background())
	logger := slog.New(pub.SlogHandler())

	train := func(ctx context.Context) error {
		logger.InfoContext(ctx, "trained") // only a call with ctx gets the task's fields
		return nil
	}
	for trial := range 2 {
		if err := publisher.Do(context.Background(), train, "trial", trial); err != nil {
			logger.Error("trial failed", "trial", trial, "error", err) // Do does not log it
		}
	}
	// Output:
	// INFO  [w1] trained trial=0
	// INFO  [w1] trained trial=1
}

// The program keeps printing its records, and a master that logs its output does not get them twice.
func ExampleUnlogged() {
	pub, err := publisher.FromEnv()
	if err != nil {
		log.Fatal(err)
	}
	defer pub.Close(context.Background())

	text := slog.NewTextHandler(publisher.Unlogged(os.Stderr), nil)
	slog.SetDefault(slog.New(slog.NewMultiHandler(text, pub.SlogHandler())))
}
