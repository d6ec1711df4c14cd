//go:build unix

package embedded

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"syscall"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func init() {
	otherRoles["secret master"] = roleSecretMaster
	otherRoles["secret worker"] = roleSecretWorker
}

// secretMark begins and ends every secret. It includes the path by which it went in, so that a leak names its source.
const secretMark = "S3CRET"

func secret(path string) string {
	return secretMark + "-" + path + "-" + os.Getenv("SECRET") + secretMark
}

// secretField quotes the password, because the variable refuses some characters outside quotes.
func secretField(path string) string {
	return "LOGBRAID_FIELDS=password=" + strconv.Quote(secret(path))
}

func secretURL(path string) *url.URL {
	return &url.URL{Scheme: "postgres", User: url.UserPassword("shop", secret(path)), Host: "db.example"}
}

// secretDSN is secretURL as a program concatenates it, without escaping.
func secretDSN(path string) string { return "postgres://shop:" + secret(path) + "@db.example" }

// secretError has one secret for the redaction of URLs, and one for hideTestSecrets.
func secretError(path string) error {
	return fmt.Errorf("%s: open %s with token %s", path, secretDSN(path), secret(path))
}

// parseError returns an error that repeats the password up to delimiter.
func parseError(delimiter string) error {
	_, err := url.Parse("postgres://shop:" + secretMark + "-port" + delimiter + secret("parse") + "@db.example")
	return err
}

// panicSecret is a secret in a panic's text that only hideTestSecrets knows. That cannot apply where a relay logs what
// the runtime prints.
const panicSecret = secretMark + "-printed"

// redactedError is what must be left of secretError.
func redactedError(path string) string {
	return path + ": open postgres://shop:xxxxx@db.example with token ***"
}

// hideTestSecrets has a separate rule for each key, so a text that it gets under the wrong key leaks.
func hideTestSecrets(_ []string, a slog.Attr) slog.Attr {
	if a.Key == "password" {
		return slog.String(a.Key, "***")
	}
	if word := map[string]string{"error": "token", "msg": "pin"}[a.Key]; word != "" {
		return slog.String(a.Key, regexp.MustCompile(word+` \S+`).ReplaceAllString(a.Value.String(), word+" ***"))
	}
	return a
}

type credentials struct {
	Password string `json:"password"`
}

type hiddenValue string

func (hiddenValue) LogValue() slog.Value { return slog.StringValue("hidden") }

type marshalerFunc func() error

func (f marshalerFunc) MarshalJSON() ([]byte, error) { return nil, f() }

// verboseError repeats its message in its stack trace.
type verboseError struct{ error }

func (e verboseError) Format(s fmt.State, _ rune) { fmt.Fprintf(s, "%s\nmain.f\n\tf.go:1", e.Error()) }

// logSecrets passes a secret to each front end, in each form for which the manual promises redaction.
func logSecrets(ctx context.Context, pub *publisher.Publisher) {
	urlError := func(path string) error { return errors.New(secretURL(path).String()) }
	slog.SetDefault(slog.New(pub.SlogHandler()))
	pub.InstallLogrus(logrus.StandardLogger())
	slog.WarnContext(publisher.WithFields(ctx, "password", secret("context")), "slog pin "+secret("message"),
		"error", secretError("slog"),
		"nested", []any{credentials{secret("struct")}, secretURL("url"), hiddenValue(secret("valuer"))},
		"fails", marshalerFunc(func() error { return urlError("method-error") }),
		"panics", marshalerFunc(func() error { panic(urlError("method-panic")) }))
	logrus.WithField("password", secret("logrus")).Warn("logrus ", secretURL("logrus"))
	log.Print("log ", secretDSN("log"))
	writer := pub.Writer(publisher.LineOptions{})
	defer writer.Close()
	fmt.Fprintf(writer, "writer %s db.password=%s\n", secretURL("writer"), secret("pair"))
	for _, delimiter := range []string{"/", "?", "#", " ", `"`, "%"} {
		slog.Info("parse", "cause", parseError(delimiter))
		logrus.Info(parseError(delimiter))
		slog.New(slog.NewJSONHandler(writer, nil)).Info("parse", "cause", parseError(delimiter))
	}
	publisher.Exception(verboseError{urlError("stack")}, "native", slog.String("password", secret("native")))
}

// endWorkersWithSecrets has one worker fail to start, and stops another one in a task.
func endWorkersWithSecrets(ctx context.Context, m *Master) {
	unstarted := m.Command(ctx, "unstarted", "sh")
	unstarted.Env = append(unstarted.Env, secretField("constant"))
	unstarted.Err = secretError("start")
	_ = unstarted.Run()

	ctx, cancel := context.WithCancelCause(ctx)
	stopped := m.Command(ctx, "stopped", testutil.Value(os.Executable()))
	stopped.Env = append(stopped.Env, "EMBEDDED_TEST_ROLE=secret worker", secretField("printing"))
	ready := testutil.Value(stopped.StdoutPipe())
	_ = stopped.Start() // the test looks for the record of its end
	_, _ = ready.Read(make([]byte, 1))
	cancel(secretError("cause"))
	_ = stopped.Wait()
}

func roleSecretWorker() {
	cfg := testutil.Value(publisher.ConfigFromEnv(nil))
	cfg.ReplaceAttr = hideTestSecrets
	cfg.Fields = "password=" + strconv.Quote(secret("worker-constant"))
	publisher.SetDefault(testutil.Value(publisher.New(cfg)))
	_ = publisher.Do(context.Background(), func(context.Context) error {
		fmt.Fprintln(os.Stderr, "a printed line")
		fmt.Println("ready")
		select {}
	}, "login", credentials{secret("task")}, "error", secretError("task"))
}

func roleSecretMaster() {
	MainWith(func(cfg *Config) { cfg.ReplaceAttr = hideTestSecrets }, func(ctx context.Context, m *Master) error {
		ending, ok := secretEndings[os.Getenv("ENDING")]
		if !ok {
			return nil
		}
		publisher.Info(fmt.Sprintf("mode %T", m.mode()))
		logSecrets(ctx, publisher.Default())
		endWorkersWithSecrets(ctx, m)
		return ending.end(ctx)
	})
}

var secretEndings = map[string]struct {
	end  func(context.Context) error
	want string // in the log
	died bool   // the next start completes the log
}{
	"ok": {end: func(context.Context) error { return nil }},
	"error": {
		end:  func(context.Context) error { return secretError("end") },
		want: redactedError("end"),
	},
	"error after a signal": {
		end: func(ctx context.Context) error {
			_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)
			<-ctx.Done()
			return secretError("end")
		},
		want: redactedError("end"),
	},
	"killed": {
		end: func(context.Context) error {
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			select {}
		},
		died: true,
	},
	"panic with an error": {
		end: func(context.Context) error {
			panic(fmt.Errorf("end: open %s with token %s", secretDSN("end"), panicSecret))
		},
		want: "panic: " + redactedError("end"),
	},
	"panic with a text": {
		end:  func(context.Context) error { panic(fmt.Sprint(secretDSN("end"), " pin ", panicSecret)) },
		want: "panic: postgres://shop:xxxxx@db.example pin ***",
	},
	"panic with a struct": {
		end:  func(context.Context) error { panic(credentials{secret("end")}) },
		want: "panic: (embedded.credentials) ",
	},
	"panic in a goroutine": {
		end: func(context.Context) error {
			go func() { panic(secretURL("end")) }()
			select {}
		},
		want: "panic: postgres://shop:xxxxx@db.example",
		died: true,
	},
	"logrus.Panic": {end: panicInLogrus, want: "cannot log in"},
	"logrus.Panic through a publisher's Close": {
		end: func(ctx context.Context) error {
			defer publisher.Default().Close(ctx)
			return panicInLogrus(ctx)
		},
		want: "cannot log in",
	},
}

func panicInLogrus(ctx context.Context) error {
	ctx = context.WithValue(ctx, credentials{}, secret("context-value"))
	logrus.WithContext(ctx).WithField("password", secret("end")).Panic("cannot log in")
	return nil
}
