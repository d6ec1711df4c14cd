package canary

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"log/slog"
	"os"
	"reflect"
	"strings"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// These ways in take more than one log call.
const (
	earlyWith     = "With before Main"
	openTask      = "Do"
	constantField = "LOGBRAID_FIELDS"
	childPrint    = "a child's print"
	childArgument = "a child's argument"
	mainError     = "Main's error"
	mainPanic     = "panic"
)

// specVariable holds a spec as JSON.
const specVariable = "TEST_CANARY"

// A spec describes one run of the program.
type spec struct {
	Setup
	Receiver string // see setOutputs
	Ending   ending
}

// RunIfAsked logs the cells and exits, if [Observe] has started this process. Call it first in TestMain or main.
func RunIfAsked(rules map[string]Rule) {
	text := os.Getenv(specVariable)
	if text == "" {
		return
	}
	var s spec
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		panic(err)
	}
	p := &program{spec: s, rule: rules[s.Rule], logrus: logrus.New(), earlyWith: map[Cell]*slog.Logger{}}
	p.main()
}

type program struct {
	spec
	rule      Rule
	logrus    *logrus.Logger
	early     *slog.Logger // made before Main, as in a package variable
	earlyWith map[Cell]*slog.Logger
	pub       *publisher.Publisher
	master    *embedded.Master // nil in a worker
}

func (p *program) main() {
	if p.Ending == returned { // the other runs cover a program without early loggers
		p.makeEarlyLoggers()
	}
	switch p.Host {
	case Worker:
		publisher.MainWith(func(cfg *publisher.Config) { p.configure(cfg) }, p.run)
	case Master:
		embedded.MainWith(
			func(cfg *embedded.Config) {
				setOutputs(cfg, p.Receiver)
				p.configure(cfg)
			},
			func(ctx context.Context, m *embedded.Master) error {
				p.master = m
				return p.run(ctx, publisher.Default())
			})
	}
}

func (p *program) makeEarlyLoggers() {
	p.early = slog.New(publisher.Default().SlogHandler())
	for _, c := range p.cellsOf(p.Ending) {
		if c.way == earlyWith {
			p.earlyWith[c] = p.early.With(c.attr())
		}
	}
}

// configure sets the fields of either Config. It goes by name, so that it compiles against a release that lacks one.
func (p *program) configure(cfg any) {
	config := reflect.ValueOf(cfg).Elem()
	config.FieldByName("ContextAttrs").Set(reflect.ValueOf(contextAttrs))
	for name := range strings.SplitSeq(string(p.Fields), "+") {
		config.FieldByName(name).Set(reflect.ValueOf(p.rule))
	}
}

func (p *program) run(ctx context.Context, pub *publisher.Publisher) (err error) {
	p.pub = pub
	slog.SetDefault(slog.New(pub.SlogHandler()))
	pub.InstallLogrus(p.logrus)
	valueWays, textWays := p.valueWays(), p.textWays()
	for _, c := range p.cellsOf(p.Ending) {
		switch c.way {
		case earlyWith:
			p.earlyWith[c].Info("m")
		case openTask:
			beginEndlessTask(ctx, c.attr())
		case constantField:
			slog.Info("m")
		case childPrint:
			_ = p.master.Command(ctx, "prints", "echo", "x", c.text()).Run()
		case childArgument:
			_ = p.master.Command(ctx, "fails", "false", c.text()).Run()
		case mainError:
			err = c.attr().Value.Any().(error)
		case mainPanic:
			panic(c.attr().Value.Any())
		default:
			if c.isText() {
				textWays[c.way](c.text())
			} else {
				valueWays[c.way](c.attr())
			}
		}
	}
	if p.Ending == killed {
		_ = testutil.Value(os.FindProcess(os.Getpid())).Kill()
		select {}
	}
	return err
}

// valueWays are the calls that log an attribute.
func (p *program) valueWays() map[string]func(slog.Attr) {
	ctx := context.Background()
	return map[string]func(slog.Attr){
		"slog":         func(a slog.Attr) { slog.Info("m", a) },
		"slog.With":    func(a slog.Attr) { slog.With(a).Info("m") },
		"WithGroup":    func(a slog.Attr) { slog.Default().WithGroup("g").Info("m", a) },
		"slog.Group":   func(a slog.Attr) { slog.Info("m", slog.Group("g", a)) },
		"LogValuer":    func(a slog.Attr) { slog.Info("m", "g", valuer{a}) },
		"early logger": func(a slog.Attr) { p.early.Info("m", a) },
		"Logger":       func(a slog.Attr) { p.pub.Logger("").Info("m", a) },
		"Logger.With":  func(a slog.Attr) { p.pub.Logger("").With(a).Info("m") },
		"WithFields":   func(a slog.Attr) { slog.InfoContext(publisher.WithFields(ctx, a), "m") },
		"ContextAttrs": func(a slog.Attr) { slog.InfoContext(context.WithValue(ctx, attrsKey{}, []slog.Attr{a}), "m") },
		"logrus":       func(a slog.Attr) { p.logrus.WithField(a.Key, a.Value.Any()).Info("m") },
		"LineOptions":  func(a slog.Attr) { fmt.Fprintln(p.pub.Writer(publisher.LineOptions{Attrs: []slog.Attr{a}}), "m") },
	}
}

// textWays are the calls that log a message.
func (p *program) textWays() map[string]func(string) {
	return map[string]func(string){
		"slog":   func(s string) { slog.Info(s) },
		"Logger": func(s string) { p.pub.Logger("").Info(s) },
		"logrus": func(s string) { p.logrus.Info(s) },
		"log":    func(s string) { log.Print(s) },
		"Writer": func(s string) { log.New(p.pub.Writer(publisher.LineOptions{}), "", 0).Print(s) },
		"Lines":  func(s string) { p.pub.Lines(context.Background(), strings.NewReader(s), publisher.LineOptions{}) },
	}
}

func beginEndlessTask(ctx context.Context, field slog.Attr) {
	begun := make(chan struct{})
	go publisher.Do(ctx, func(context.Context) error {
		close(begun)
		select {}
	}, field)
	<-begun
}

type valuer struct{ attr slog.Attr }

func (v valuer) LogValue() slog.Value { return slog.GroupValue(v.attr) }

type attrsKey struct{}

func contextAttrs(ctx context.Context) []slog.Attr {
	attrs, _ := ctx.Value(attrsKey{}).([]slog.Attr)
	return attrs
}
