package publisher_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A random program runs with logrus alone, and then with a publisher. The log must have the entries that logrus alone
// wrote, once and in order, and the exit status must be the same. A secret that logrus alone masked must be neither printed
// nor stored.
func TestLogrusAloneIsTheOracle(t *testing.T) {
	first := long.Or(0, rand.IntN(1<<30))
	count := 2 * len(logrusEndings)
	if long.Thorough() {
		count = long.Or(42, 500)
	}
	for seed := first; seed < first+count; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			scenario := fmt.Sprint(scenarioEnv, "=", seed)
			alone := start(t, "random logrus", "", "", scenario)
			transcript := strings.Join(alone.Rest(), "\n")
			want := entryPattern.FindAllString(transcript, -1)
			wantStatus := alone.Wait().ExitCode()

			for _, dir := range []string{publisher.NoBufferDir, t.TempDir()} {
				if dir == publisher.NoBufferDir && strings.Contains(transcript, "# os.Exit") { // only a buffer file survives it
					continue
				}
				result := runWithPublisher(t, dir, scenario)
				result.checkSecrets(t, transcript)
				result.checkClones(t, transcript)
				got := entryPattern.FindAllString(result.messages, -1)
				if !slices.Equal(got, want) || result.status != wantStatus {
					t.Errorf("buffer directory %q:\ngot  %v, status %d\nwant %v, status %d\nlogrus alone:\n%s",
						dir, got, result.status, want, wantStatus, transcript)
				}
			}
		})
	}
}

var (
	entryPattern  = regexp.MustCompile(`entry-\d+`)
	clonePattern  = regexp.MustCompile(`clone-\d+;`)
	secretPattern = regexp.MustCompile(`secret-\d+;`)
)

// A logrusResult is the result of a program with a publisher.
type logrusResult struct {
	printed  string
	stored   string
	messages string // of the stored records
	status   int
}

func (r logrusResult) checkSecrets(t *testing.T, alone string) {
	t.Helper()
	for where, text := range map[string]string{"printed": r.printed, "stored": r.stored} {
		for _, secret := range secretPattern.FindAllString(text, -1) {
			if !strings.Contains(alone, secret) {
				t.Fatalf("%q is %s, want it masked as by logrus alone:\n%s", secret, where, alone)
			}
		}
	}
}

// checkClones checks that each entry of a clone is stored once, or else printed: a clone without our hook is not connected.
func (r logrusResult) checkClones(t *testing.T, alone string) {
	t.Helper()
	for _, msg := range clonePattern.FindAllString(alone, -1) {
		count := strings.Count(r.messages, msg)
		if count > 1 || count == 0 && !strings.Contains(r.printed, msg) {
			t.Fatalf("%q is stored %d times, want it stored once or printed; logrus alone:\n%s", msg, count, alone)
		}
	}
}

func runWithPublisher(t *testing.T, dir, scenario string) (result logrusResult) {
	b := startServer(t)
	c := startCollector(t, b, nil)
	w := start(t, "random logrus", dir, b.url(), scenario)
	result.printed = strings.Join(w.Rest(), "\n")
	result.status = w.Wait().ExitCode()
	if dir != publisher.NoBufferDir {
		drain(t, dir, b)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, run := range c.runs {
		for _, line := range run.lines {
			result.stored += string(line)
			if msg := parse(t, line).Msg; !strings.HasPrefix(msg, "panic: ") { // Close logs the panic that follows an entry
				result.messages += msg + "\n"
			}
		}
	}
	return result
}

// A logrusProgram makes the same calls for the same seed. It prints their names, and its logger prints to stdout.
type logrusProgram struct {
	random  *rand.Rand
	logger  *logrus.Logger
	pub     *publisher.Publisher // nil for logrus alone, and before the install
	entries int
	secrets int
	removed logrus.LevelHooks

	kept         string // the part of the logger that stays ours, since replacing all three disconnects it
	addedOurHook bool
}

func runRandomLogrus(cfg publisher.Config) error {
	seed := testutil.Value(strconv.Atoi(os.Getenv(scenarioEnv)))
	p := &logrusProgram{random: rand.New(rand.NewPCG(uint64(seed), 0))}
	p.logger = testutil.OneOf(p.random, logrus.StandardLogger(), logrus.New())
	p.logger.SetOutput(os.Stdout)
	p.kept = testutil.OneOf(p.random, "hooks:", "formatter:", "output:")
	if p.random.IntN(2) == 0 {
		p.logger.AddHook(entryHook(maskToken))
	}
	for range p.random.IntN(6) {
		p.change("nothing")
	}
	fmt.Println("# install")
	if cfg.NATS.URL != "" {
		cfg.Levels = ""
		p.pub = testutil.Value(publisher.New(cfg))
		defer p.pub.Close(context.Background())
		p.pub.InstallLogrus(p.logger)
	}
	for range 25 {
		p.change(p.kept)
		p.log()
	}
	ending := slices.Sorted(maps.Keys(logrusEndings))[seed%len(logrusEndings)]
	fmt.Println("#", ending)
	logrusEndings[ending](p)
	p.log()
	return nil
}

func (p *logrusProgram) nextMessage() string {
	p.entries++
	return fmt.Sprint("entry-", p.entries)
}

func (p *logrusProgram) log() {
	for range 3 {
		entry := p.logger.WithField("rows", 120).WithContext(testutil.OneOf(p.random, nil, context.Background()))
		entry.WithField("token", p.nextSecret()).Log(p.level(), p.nextMessage())
	}
	p.logThroughClone()
}

func (p *logrusProgram) nextSecret() string {
	p.secrets++
	return fmt.Sprintf("secret-%d;", p.secrets)
}

func (p *logrusProgram) logThroughClone() {
	l := p.logger
	clone := &logrus.Logger{Out: l.Out, Formatter: l.Formatter, Hooks: l.Hooks, Level: p.level()}
	if p.random.IntN(2) == 0 {
		clone.SetOutput(os.Stdout)
	}
	level := p.level()
	msg := fmt.Sprintf("clone-%d;", p.secrets)
	// On its own, LogrusHook is an ordinary hook: it runs as often as it was added, and not after one that fails.
	mayHaveOnlyLogrusHook := p.addedOurHook && p.kept != "hooks:"
	if !l.IsLevelEnabled(level) || mayHaveOnlyLogrusHook {
		msg = "checked only for its secret"
	}
	clone.WithField("token", p.nextSecret()).Log(level, msg)
}

// addFormatterHook adds a hook that sets the formatter for entries of one level.
func (p *logrusProgram) addFormatterHook() {
	level := p.level()
	set := testutil.OneOf(p.random,
		func(l *logrus.Logger) { l.SetFormatter(&logrus.JSONFormatter{}) },
		func(l *logrus.Logger) { l.Formatter = &logrus.TextFormatter{} },
		func(l *logrus.Logger) { l.SetFormatter(copyingFormatter{l.Formatter}) },
		func(l *logrus.Logger) { l.SetFormatter(p.logger.Formatter) },
	)
	p.logger.AddHook(entryHook(func(e *logrus.Entry) {
		if e.Level == level {
			set(e.Logger)
		}
	}))
}

func (p *logrusProgram) level() logrus.Level {
	return testutil.OneOf(p.random, logrus.AllLevels[logrus.ErrorLevel:]...)
}

// change makes a random change whose name does not begin with kept.
func (p *logrusProgram) change(kept string) {
	l := p.logger
	connect := func(how func()) func() {
		return func() {
			if p.pub != nil {
				how()
			}
		}
	}
	changes := map[string]func(){
		"hooks: remove all":       func() { p.removed = l.ReplaceHooks(logrus.LevelHooks{}) },
		"hooks: remove a level's": func() { delete(l.Hooks, p.level()) },
		"hooks: restore":          p.restoreHooks,
		"formatter: JSON":         func() { l.SetFormatter(&logrus.JSONFormatter{PrettyPrint: p.random.IntN(2) == 0}) },
		"formatter: text":         func() { l.Formatter = &logrus.TextFormatter{} },
		"output: stdout":          func() { l.SetOutput(os.Stdout) },
		"wrap the formatter":      func() { l.SetFormatter(copyingFormatter{l.Formatter}) },
		"wrap the output":         func() { l.SetOutput(io.MultiWriter(l.Out, io.Discard)) },
		"add a hook":              func() { l.AddHook(formattingHook{}) },
		"add a failing hook":      func() { l.AddHook(formattingHook{errors.New("server is away")}) },
		"add a masking hook":      func() { l.AddHook(entryHook(maskToken)) },
		"add a formatter hook":    p.addFormatterHook,
		"set the level":           func() { l.SetLevel(p.level()) },
		"report the caller":       func() { l.SetReportCaller(true) },
		"register a handler":      func() { logrus.RegisterExitHandler(p.log) },
		"defer a handler":         func() { logrus.DeferExitHandler(p.log) },
		"set the ExitFunc":        p.setExitFunc,
		"install again":           connect(func() { p.pub.InstallLogrus(l) }),
		"add our hook":            connect(func() { l.AddHook(p.pub.LogrusHook()) }),
	}
	if kept == "output:" { // the output cannot tell that a failing hook has kept ours from running
		delete(changes, "add our hook")
	}
	if p.kept == "formatter:" { // even a hook from before the install would replace ours
		delete(changes, "add a formatter hook")
	}
	if p.addedOurHook { // LogrusHook belongs after the hooks that redact
		delete(changes, "add a masking hook")
	}
	if name := testutil.OneOf(p.random, slices.Sorted(maps.Keys(changes))...); !strings.HasPrefix(name, kept) {
		fmt.Println("#", name)
		changes[name]()
		p.addedOurHook = p.addedOurHook || name == "add our hook"
	}
}

// restoreHooks assigns every level, because only with a publisher does the map have them all.
func (p *logrusProgram) restoreHooks() {
	if p.removed == nil {
		return
	}
	for _, level := range logrus.AllLevels {
		p.logger.Hooks[level] = p.removed[level]
	}
}

func (p *logrusProgram) setExitFunc() {
	p.logger.ExitFunc = testutil.OneOf(p.random, nil, os.Exit, logrus.Exit, func(int) {}, func(status int) {
		p.log()
		os.Exit(status + 10)
	})
}

var logrusEndings = map[string]func(*logrusProgram){
	"return":                 func(*logrusProgram) {},
	"Fatal":                  func(p *logrusProgram) { p.logger.Fatal(p.nextMessage()) },
	"Panic":                  func(p *logrusProgram) { p.logger.Panic(p.nextMessage()) },
	"Logger.Exit":            func(p *logrusProgram) { p.logger.Exit(p.random.IntN(2)) },
	"logrus.Exit":            func(p *logrusProgram) { logrus.Exit(p.random.IntN(2)) },
	"another logger's Fatal": func(*logrusProgram) { logrus.New().Fatal("a library gives up") },
	"os.Exit":                func(*logrusProgram) { os.Exit(3) },
}

type entryHook func(*logrus.Entry)

func (entryHook) Levels() []logrus.Level { return logrus.AllLevels }

func (h entryHook) Fire(e *logrus.Entry) error {
	h(e)
	return nil
}

func maskToken(e *logrus.Entry) {
	if _, ok := e.Data["token"]; ok {
		e.Data["token"] = "masked"
	}
}

type copyingFormatter struct{ logrus.Formatter }

func (f copyingFormatter) Format(e *logrus.Entry) ([]byte, error) {
	inUTC := *e
	inUTC.Time = e.Time.UTC()
	return f.Formatter.Format(&inUTC)
}

// A formattingHook asks for the entry's text, as logrus's syslog hook does.
type formattingHook struct{ err error }

func (formattingHook) Levels() []logrus.Level { return logrus.AllLevels }

func (h formattingHook) Fire(e *logrus.Entry) error {
	_, err := e.String()
	return errors.Join(err, h.err)
}
