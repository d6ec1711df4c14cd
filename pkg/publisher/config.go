package publisher

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/natsserver"
)

// What a zero field of [Config] stands for.
const (
	defaultBuffer    = 16 << 20
	defaultMaxRecord = 256 << 10
	defaultTimeout   = 5 * time.Second
)

// The smallest sizes with which the rest still makes sense, and the largest.
const (
	minBuffer    = 64 << 10
	maxBuffer    = 1 << 30
	minMaxRecord = 1 << 10
	maxBatch     = 64 << 20 // nats-server's own limit of a message
)

// Unlimited as Config.Buffer lets the buffer grow on disk: no log call waits or drops until the disk is full.
const Unlimited = math.MaxInt

// The values of Config.Overflow.
const (
	overflowBlock = "block"
	overflowShed  = "shed"
)

// Config says who logs, where to, what, and how much may wait. The zero value works: no server,
// records go to standard error as text. The tags name the variables from which [ConfigFromEnv] fills it.
type Config struct {
	// App names the program, Worker this process of it. Both stay the same over restarts. Empty: the
	// program's file name, the host's name.
	App    string `envconfig:"LOGBRAID_APP"`
	Worker string `envconfig:"LOGBRAID_WORKER"`
	// Fields are constant fields of the process, such as "trial=17 fold=3". They stand on each of its
	// records, and on what is logged about its crash or death. Numbers, true and false are logged as
	// such; a value with spaces stands in double quotes.
	Fields string `envconfig:"LOGBRAID_FIELDS"`
	// Job begins the ID of the run, where jobs share a log directory. A master sets it for its workers.
	Job string

	// NATS is the server. Its zero value means none: each record becomes a line on Console.
	NATS natsserver.Config
	// Prefix is the first part of the subject PREFIX.APP.WORKER. Empty: "logs".
	Prefix string `envconfig:"LOGBRAID_PREFIX"`
	// Stream is the name of the JetStream stream from which the collector reads, in stream delivery. The
	// collector makes the stream. Empty: "LOGS".
	Stream string `envconfig:"LOGBRAID_STREAM"`

	// Levels are the least levels that are logged, one for all and others by logger name, as in
	// "info,etl.load=debug". See [Publisher.SetLevel]. Empty: "info".
	Levels string `envconfig:"LOGBRAID_LEVELS"`
	// Caller adds the place of the log call to each record, as "load/load.go:88".
	Caller bool `envconfig:"LOGBRAID_CALLER"`
	// ContextAttrs takes from the context of a log call what belongs into the record, such as a
	// trace_id. It is called for each record that has a context, in the caller's goroutine: from slog's
	// InfoContext and the like, and from logrus's WithContext. Nil: only the fields of [WithFields] are taken.
	ContextAttrs func(ctx context.Context) []slog.Attr
	// ReplaceAttr changes or removes what would be logged, whichever front end it comes from: use it
	// to hide passwords and tokens. As ReplaceAttr of [slog.HandlerOptions] it gets the keys of the
	// groups around an attribute, and the attribute, and returns what to log instead; a zero Attr
	// removes it. It sees msg, error and stack, every attribute, and every field of a struct or map,
	// with the values that JSON has. After its members it sees a group, struct, map or list itself, as a
	// [encoding/json.Marshaler] that prints as JSON. It is called in the caller's goroutine, and makes a log call some
	// microseconds longer. Nil: no cost.
	ReplaceAttr func(groups []string, a slog.Attr) slog.Attr
	// AfterError is called after each record of level error or above that the program logs, in the caller's
	// goroutine, when the record is in the buffer. It is not called for [Publisher.Lines]. It may call Flush,
	// and must not log an error. Nil: nothing is called.
	AfterError func()

	// Buffer is how many bytes of records may wait for their acknowledgement, or [Unlimited]. Zero: 16 MiB.
	Buffer int `envconfig:"LOGBRAID_BUFFER"`
	// BufferDir is a directory for the buffer. With it, a record whose log call has returned survives
	// the death of the process, and the Go runtime's crash output becomes a record: the master
	// delivers them, or the next publisher with this directory. Empty: the buffer is in memory, or below
	// $XDG_STATE_HOME/logbraid if it is unlimited.
	BufferDir string `envconfig:"LOGBRAID_BUFFER_DIR"`
	// NoCrashOutput leaves the runtime's crash output alone.
	NoCrashOutput bool
	// Overflow is what a log call does when the buffer is full. "block" waits for space, as long as
	// records are acknowledged. "shed" never waits: trace and debug are dropped first, then info; warn
	// and above keep the last part of the buffer. What is dropped is counted, and reported in the log.
	// Empty: block.
	Overflow string `envconfig:"LOGBRAID_OVERFLOW"`
	// BlockTimeout is how long log calls wait for space without a single acknowledgement. After that
	// they shed, until half of the buffer is free. Zero: 5 s.
	BlockTimeout time.Duration `envconfig:"LOGBRAID_BLOCK_TIMEOUT"`

	// Batch is the most bytes that a message may have. Zero: 1 MiB. The server's own limit holds, too.
	Batch int `envconfig:"LOGBRAID_BATCH"`
	// BatchCompression is "s2" to compress messages: they take less of the network and of a stream,
	// cost processor time at both ends, and are no text on their way. Empty, or "none": messages carry
	// the lines themselves.
	BatchCompression string `envconfig:"LOGBRAID_BATCH_COMPRESSION"`
	// MaxRecord is the size in bytes beyond which a record is cut. Zero: 256 KiB, or half the buffer
	// if that is less.
	MaxRecord int `envconfig:"LOGBRAID_MAX_RECORD"`

	// CloseTimeout is how long a Close whose context has no deadline waits without an acknowledgement, and
	// how long logrus's Fatal and the like wait for their record before the process ends. Zero: 5 s.
	CloseTimeout time.Duration `envconfig:"LOGBRAID_CLOSE_TIMEOUT"`

	// Console takes the records where there is no server, with one Write for each. It also takes those that
	// are logged after Close, and those that can be neither delivered nor kept in a file. Nil: standard error.
	Console io.Writer
	// ConsoleJSON writes them there as lines of JSON, as they stand in a log file, instead of text.
	ConsoleJSON bool
	// Diagnostics takes what the publisher has to say about itself: connection lost, records dropped,
	// buffer left behind. It must not lead back into this publisher. Nil: nothing is said.
	Diagnostics *slog.Logger

	// Conn takes the place of NATS, if it is set.
	//
	// Deprecated: Use NATS.
	Conn natsserver.Config `ignored:"true"`
	// Delivery is ignored.
	//
	// Deprecated: A publisher works with either delivery.
	Delivery string

	unknown problem.List // variables that ConfigFromEnv does not know; New warns of them

	stderrLogged bool            // a supervisor logs what the process prints to standard error
	supervised   bool            // a relay reads what the process prints, unless that was redirected
	wrapper      bool            // see intake.ForWrapper
	noServer     error           // why the server of the environment cannot be used
	natsURLOnly  bool            // the server is that of NATS_URL, which may be meant for the program itself
	ofProcess    bool            // FromEnv starts the publisher
	predecessor  <-chan struct{} // closed when the process's previous run has ended; nil: there was none

	ackTimeout time.Duration // of tests; 0 is the sender's own
	drain      time.Duration // of tests; 0 is leftoversTimeout
	scanEvery  time.Duration // of tests: the pause between two looks for leftovers
}

// ConfigFromEnv returns the configuration with which [FromEnv] would start, for
// those who want to change something before they call [New]. environ is in the
// form of os.Environ, the last of several values counts; nil means the process's
// own. The error names everything that is wrong. A LOGBRAID_ variable that does not
// exist is no error but a warning that New gives: a newer master may have set it.
func ConfigFromEnv(environ []string) (Config, error) {
	var cfg Config
	loaded := settings.Load(settings.Source{Environ: environ}, &cfg)
	cfg.Job = wire.JobFromEnv(environ)
	cfg.unknown, cfg.stderrLogged = loaded.Unknown, stderrIsLogged(environ)
	cfg.supervised = cfg.stderrLogged || os.Getenv(relayVariable) != ""
	cfg.natsURLOnly = slices.ContainsFunc(loaded.Values, func(v settings.Value) bool { return v.Origin == "NATS_URL" })
	cfg = cfg.joined()
	if err := cfg.lockedOut(); err != nil {
		cfg = cfg.throughStderr(err)
	}
	return cfg, loaded.Check(cfg.Validate())
}

func (c Config) withDefaults() Config {
	if c.Conn.Configured() {
		c.NATS = c.Conn
	}
	c = c.joined()
	c.App = cmp.Or(c.App, programName())
	c.Worker = cmp.Or(c.Worker, hostName())
	c.Prefix = cmp.Or(c.Prefix, "logs")
	c.Stream = cmp.Or(c.Stream, sender.DefaultStream)
	c.Buffer = cmp.Or(c.Buffer, defaultBuffer)
	c.Overflow = cmp.Or(c.Overflow, overflowBlock)
	c.BlockTimeout = cmp.Or(c.BlockTimeout, defaultTimeout)
	c.Batch = cmp.Or(c.Batch, sender.DefaultBatch)
	c.BatchCompression = cmp.Or(c.BatchCompression, "none")
	c.MaxRecord = cmp.Or(c.MaxRecord, max(minMaxRecord, min(defaultMaxRecord, c.Buffer/2)))
	c.CloseTimeout = cmp.Or(c.CloseTimeout, defaultTimeout)
	c.NATS.Name = cmp.Or(c.NATS.Name, "logbraid "+c.App+"/"+c.Worker)
	if c.Diagnostics == nil {
		c.Diagnostics = slog.New(slog.DiscardHandler)
	}
	if c.Console == nil {
		c.Console = os.Stderr
	}
	return c
}

// Validate finds everything that is wrong, without starting anything. The error
// lists the problems, each named by its variable.
func (c Config) Validate() error { return c.withDefaults().problems().Err() }

// problems finds everything that is wrong, each named by its variable. The
// defaults have been filled in.
func (c Config) problems() problem.List {
	var l problem.List
	name := func(setting, v string) {
		// The subject carries both, with up to three bytes for one; nats-server
		// ends a connection whose control line passes 4 KiB.
		if len(v) > maxName {
			l.Add(setting, v, fmt.Sprintf("longer than %d bytes", maxName), "etl")
		}
	}
	name("LOGBRAID_APP", c.App)
	name("LOGBRAID_WORKER", c.Worker)
	settings.CheckSubjects(&l, c.Prefix, c.Stream)
	if _, err := units.ParseLevels(c.Levels); err != nil {
		l.Add("LOGBRAID_LEVELS", c.Levels, strings.ReplaceAll(err.Error(), "\n", "; "), "info,etl.load=debug")
	}
	if _, err := encode.ParseFields(c.Fields); err != nil {
		l.Add("LOGBRAID_FIELDS", c.Fields, err.Error(), "trial=17 fold=3")
	}
	if len(c.Fields) > maxFields {
		l.Add("LOGBRAID_FIELDS", c.Fields, fmt.Sprintf("longer than %d bytes", maxFields), "trial=17 fold=3")
	}
	size := func(setting string, v, low, high int, example string) {
		if v < low || v > high {
			l.Add(setting, settings.Size(v).String(), fmt.Sprintf("must be from %s to %s", settings.Size(low), settings.Size(high)), example)
		}
	}
	if c.Buffer != Unlimited {
		size("LOGBRAID_BUFFER", c.Buffer, minBuffer, maxBuffer, "16MiB")
	}
	size("LOGBRAID_BATCH", c.Batch, sender.MinBatch, maxBatch, "1MiB")
	size("LOGBRAID_MAX_RECORD", c.MaxRecord, minMaxRecord, maxBatch, "256KiB")
	if c.Buffer >= minBuffer && c.MaxRecord > c.Buffer/2 {
		l.Add("LOGBRAID_MAX_RECORD", settings.Size(c.MaxRecord).String(), "more than half of LOGBRAID_BUFFER", "256KiB")
	}
	settings.CheckChoice(&l, "LOGBRAID_BATCH_COMPRESSION", c.BatchCompression, "none", wire.S2)
	settings.CheckChoice(&l, "LOGBRAID_OVERFLOW", c.Overflow, overflowBlock, overflowShed)
	duration := func(setting string, v time.Duration) {
		if v < 0 {
			l.Add(setting, v.String(), "must be more than 0", "5s")
		}
	}
	duration("LOGBRAID_BLOCK_TIMEOUT", c.BlockTimeout)
	duration("LOGBRAID_CLOSE_TIMEOUT", c.CloseTimeout)
	if c.NATS.Configured() {
		l = append(l, natsconn.Problems(c.NATS)...)
	}
	return append(l, c.joinProblems()...)
}

// maxFields bounds the constant fields, in bytes: they stand in the header of a buffer file.
const maxFields = 1000

// maxName bounds an app's and a worker's name, in bytes.
const maxName = 255

func programName() string {
	name := filepath.Base(os.Args[0])
	return strings.TrimSuffix(name, ".exe")
}

func hostName() string {
	if name, err := os.Hostname(); err == nil && name != "" {
		return name
	}
	return "localhost"
}
