package consumer

import (
	"cmp"
	"log/slog"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/record"
)

// Config selects which log to read, and which of its records. Most programs set Dir. The zero value is valid: it
// receives all records that are published from now on at the NATS server on this machine.
//
// To select records, set FilterExpr to an expression such as "level>=warn". Filter, Fields and Where are other ways to
// select them. If you set several of these fields, a record must pass all of them.
type Config struct {
	// Dir is the log directory to read, or one JSON file in it. The consumer reads the records from the oldest on,
	// while the log is written or afterwards. No NATS server is needed, so the fields NATS, Prefix, Buffer, Delivery
	// and Stream are ignored. If Dir is "", the consumer reads over NATS instead.
	//
	// Start makes Dir, Dirs and StateDir absolute, so the program may change its working directory afterwards.
	//
	// To [read a log on another machine], start its master or collector with LOGBRAID_HTTP=0.0.0.0:9464, and set Dir to
	// a URL such as "http://logs.example.com:9464". Give both programs the same secret in LOGBRAID_HTTP_TOKEN. A URL
	// does not work with Durable.
	//
	// [read a log on another machine]: https://github.com/logbraid/logbraid/blob/main/docs/reference/remote.md
	Dir string `logbraid:"url"`
	// Dirs are further directories or URLs to read together with Dir, as one log. Their records are merged by time. If
	// one URL serves several logs, those are merged too.
	//
	// A merged log works with Follow, but not with Durable or UntilEnd. After the loop has reached the end of a merged
	// log, or has failed, start a new consumer to read more.
	Dirs []string `logbraid:"url"`
	// Follow makes the loop wait at the end of Dir for more records, like tail -F. The loop continues if files are
	// rotated or the writing program restarts. It also waits for a log that does not exist yet. Without Follow, the
	// loop ends after the last record. A consumer over NATS always follows.
	Follow bool
	// RetryFor is how long a consumer that follows a URL keeps retrying if the status page is unavailable. 0 means a
	// minute, a negative value means no retry, and [Forever] sets no limit. Retries are reported to Diagnostics, and
	// give no Gap.
	RetryFor time.Duration
	// Job restricts the records of Dir to a job. A job is one start of a master or of "logbraid run", with all its
	// workers. The value is "last", "previous", or a number or ID from the command "logbraid jobs". "" means all jobs.
	//
	// With Follow or Durable, "last" means the newest job and all future jobs. To stop at the end of the newest job,
	// set UntilEnd. The manual describes [how jobs and checkpoints combine].
	//
	// [how jobs and checkpoints combine]: https://github.com/logbraid/logbraid/blob/main/docs/reference/consumers.md#jobs
	Job string
	// UntilEnd follows the selected Job until that job has ended or died, and then ends the loop. It implies Follow,
	// but does not wait for the job to start. Do not follow your own job under embedded.Main or "logbraid run": the job
	// waits for the loop, so the loop never ends.
	UntilEnd bool
	// StateDir is where a Durable consumer of Dir saves its position; "" means in the log directory. Set it if the log
	// directory is read-only, or belongs to another user. Log directories that share a StateDir each need their own
	// Durable name.
	StateDir string

	// NATS configures the connection; the zero value means nats://127.0.0.1:4222. The consumer opens its own
	// connection, so that nothing else is affected if the server disconnects it for being slow.
	NATS natsserver.Config

	// Prefix begins each NATS subject of the log, as in logs.APP.WORKER; "" means "logs".
	Prefix string `envconfig:"LOGBRAID_PREFIX"`

	// Filter selects records by level, logger, app and worker. If Filter names exactly one app or worker, the NATS
	// server does the filtering, which saves traffic. The server goes by subject, so it also leaves out messages whose
	// subject is not of the form PREFIX.app.worker.
	Filter record.Filter
	// Fields selects the records in which each of these keys has the given value. Write a string as its text, and any
	// other value as JSON. Numbers are compared as numbers. A key with dots, such as "request.status", names a nested
	// field.
	Fields map[string]string
	// Where are comparisons that must all hold, such as "gain<=0" and "request.status>=500".
	Where []string
	// FilterExpr is a [filter expression] that a record must match. "" matches every record. For example:
	//
	//	level>=error or (status=500,502 and not "health check")
	//
	// [filter expression]: https://github.com/logbraid/logbraid/blob/main/docs/reference/query.md
	FilterExpr string

	// Group shares the work among all consumers with the same group name. Workers send their records in batches, and
	// each batch goes to one member of the group. Each member gets its share of a run's records in order. A member
	// cannot notice that a whole batch is lost, so such a loss gives no Gap. If a worker resends a batch, two members
	// may get it.
	//
	// In stream delivery, the server keeps the group's position. If a member exits, the server redelivers its
	// unfinished batches to another member. The manual describes [prefetching and limits].
	//
	// [prefetching and limits]: https://github.com/logbraid/logbraid/blob/main/docs/reference/consumers.md#groups
	Group string

	// Buffer is how many bytes may wait to be read, in direct delivery; 0 means 64 MiB. When it is full, the consumer
	// misses the arriving records, and a Gap in their place counts them.
	Buffer int

	// Delivery must match the delivery mode of the log. With "direct", the default, the consumer gets only what is
	// published while it is connected. With "stream", it can also read earlier records from the server's JetStream
	// stream.
	Delivery string `envconfig:"LOGBRAID_DELIVERY"`
	// Stream is the name of the JetStream stream to read, in stream delivery; "" means LOGS. If several collectors
	// divide the log among them, the consumer also reads their streams, whose names begin with this name and "@".
	Stream string `envconfig:"LOGBRAID_STREAM"`
	// Since skips the records that were logged before this time, by their workers' clocks. It needs Dir or stream
	// delivery. With the zero Time, a directory is read from its beginning, and a stream from now on. To read a whole
	// stream, use time.Unix(0, 0). In a stream, records may be missed if a worker's clock is more than a minute ahead
	// of the server's.
	//
	// If records from this time on may have been deleted already, the first loop begins with a [Gap]. time.Unix(0, 0) asks
	// for what is kept, and gives none.
	//
	// A Durable consumer or a Group stores the Since of its first start, and ignores later values.
	Since time.Time
	// Durable makes the consumer resume where it stopped, even after the program restarts. The consumer saves its
	// position, called the checkpoint, under this name. Durable needs Dir or stream delivery. Use each name in only one
	// process at a time. The field Since applies only to the first start.
	//
	// Each record arrives at least once. A record counts as handled when the loop moves on to the next one. So a
	// restart repeats the record at which you left the loop. The checkpoint is saved about once a second, and by
	// [Consumer.Close]. If the program is killed, the restart also repeats about the last second of records.
	//
	// Records that are deleted before they are read give a [Gap]. For how long a stream keeps unread records, see
	// https://github.com/logbraid/logbraid/blob/main/docs/reference/consumers.md#what-the-stream-keeps.
	Durable string
	// ManualCommit advances the position of a Durable consumer, or of a Group in stream delivery, only in
	// [Consumer.Commit]. Set it in a program that stores records in batches: without it a record counts as handled as
	// soon as the loop continues.
	ManualCommit bool

	// Diagnostics receives the consumer's own messages. For example, it gets a warning when the connection is lost, and
	// an info message when the connection is back.
	//
	// If Diagnostics is nil, warnings go to standard error. To discard them, use slog.New(slog.DiscardHandler).
	//
	// A feedback loop happens if your program follows its own log, and logs each record that it reads. The notice
	// suggests an expression for FilterExpr that leaves out your program's records.
	Diagnostics *slog.Logger `ignored:"true"`
}

// Forever is the Config.RetryFor of a consumer that never gives up.
const Forever time.Duration = math.MaxInt64

const (
	defaultBuffer = 64 << 20
)

func (c Config) withDefaults() Config {
	c.Dirs = slices.Clone(c.Dirs)
	if c.Dir == "" && len(c.Dirs) > 0 && c.Dirs[0] != "" {
		c.Dir = c.Dirs[0]
		c.Dirs = c.Dirs[1:]
	}
	c.Prefix = cmp.Or(c.Prefix, wire.DefaultPrefix)
	c.RetryFor = cmp.Or(c.RetryFor, remote.FollowerRetry)
	c.Delivery = cmp.Or(c.Delivery, "direct")
	c.Stream = cmp.Or(c.Stream, wire.DefaultStream)
	if !c.NATS.Configured() {
		c.NATS.URL = natsconn.DefaultURL
	}
	if c.Buffer <= 0 {
		c.Buffer = defaultBuffer
	}
	c.NATS.Name = cmp.Or(c.NATS.Name, "logbraid consumer")
	if c.Diagnostics == nil {
		c.Diagnostics = diagnostics.Logfmt(os.Stderr, slog.LevelWarn)
	}
	return c
}

// Validate checks the configuration without connecting. The error lists every problem.
func (c Config) Validate() error { return c.withDefaults().problems().Err() }

func (c Config) problems() problem.List {
	var l problem.List
	l = append(l, natsconn.Problems(c.NATS)...)
	settings.CheckPrefixAndStream(&l, c.Prefix, c.Stream)
	settings.CheckChoice(&l, "LOGBRAID_DELIVERY", c.Delivery, "direct", "stream")
	for name, patterns := range map[string][]string{"Loggers": c.Filter.Loggers, "Apps": c.Filter.Apps, "Workers": c.Filter.Workers} {
		if slices.Contains(patterns, "") || slices.Contains(patterns, "!") {
			l.Add("Filter."+name, "", "has an empty pattern", "etl.*")
		}
	}
	for _, n := range []struct{ name, value string }{{"Group", c.Group}, {"Durable", c.Durable}} {
		if n.value != "" && wire.EscapeToken(n.value) != n.value {
			l.Add(n.name, n.value, "must consist of letters, digits, - and _", "errors")
		}
	}
	for _, text := range c.Where {
		if _, err := filter.ParseCondition(text); err != nil {
			l.Add("Where", text, err.Error(), "gain<=0")
		}
	}
	if _, err := filter.ParseExpr(c.FilterExpr, time.Now()); err != nil {
		l.Add("FilterExpr", "", err.Error(), "")
	}
	if slices.ContainsFunc(c.paths(), isNATSURL) {
		l.Add("Dir", "", "is a URL: set NATS.URL instead", "")
	}
	if slices.Contains(c.Dirs, "") {
		l.Add("Dirs", "", "has an empty path", "logs")
	}
	if len(c.Dirs) > 0 && c.Durable != "" {
		l.Add("Durable", c.Durable, "needs one log directory: a reader of several keeps no checkpoint", "")
	}
	if len(c.Dirs) > 0 && c.UntilEnd {
		l.Add("UntilEnd", "", "needs one log, not several", "")
	}
	if remote.IsURL(c.Dir) && c.Durable != "" {
		l.Add("Durable", c.Durable, "needs a log directory or a stream: a reader of a page's URL keeps no checkpoint", "")
	}
	if c.Dir != "" && c.Group != "" {
		l.Add("Group", c.Group, "needs NATS: leave out Dir", "")
	}
	if c.Dir == "" && c.Job+c.StateDir != "" {
		l.Add("Dir", "", "must be set for Job and StateDir", "logs")
	}
	if c.UntilEnd && c.Job == "" {
		l.Add("Job", "", "must be set for UntilEnd, with Dir", "last")
	}
	if c.Delivery != "stream" && c.Dir == "" {
		switch {
		case !c.Since.IsZero():
			l.Add("Since", "", "needs stream delivery or Dir: in direct delivery NATS stores nothing", "")
		case c.Durable != "":
			l.Add("Durable", c.Durable, "needs stream delivery or Dir: in direct delivery NATS stores nothing", "")
		}
	}
	if c.ManualCommit && !c.canCommit() {
		l.Add("Durable", "", "must be set for ManualCommit, or else Group in stream delivery", "indexer")
	}
	if c.Group != "" && c.Durable != "" {
		l.Add("Durable", c.Durable, "cannot be combined with Group, which keeps its own position", "")
	}
	return l
}

func isNATSURL(path string) bool {
	scheme, _, ok := strings.Cut(path, "://")
	return ok && slices.Contains([]string{"nats", "tls", "ws", "wss"}, scheme)
}

// paths returns Dir and Dirs.
func (c Config) paths() []string { return append([]string{c.Dir}, c.Dirs...) }

// durableName returns the name under which a stream's server keeps the position; "" for a live reader.
func (c Config) durableName() string { return cmp.Or(c.Durable, c.Group) }

// canCommit reports whether the consumer has a position that outlasts its process.
func (c Config) canCommit() bool { return c.Durable != "" || c.Group != "" && c.Delivery == "stream" }

// subject is the narrowest that brings everything the filter lets pass.
func (c Config) subject() string {
	app := singleName(c.Filter.Apps)
	worker := singleName(c.Filter.Workers)
	switch {
	case worker != "":
		if app == "" {
			app = "*"
		}
		return c.Prefix + "." + app + "." + worker
	case app != "":
		return c.Prefix + "." + app + ".>"
	}
	return c.Prefix + ".>"
}

// singleName returns the one name that the patterns let pass, "" if there may be others, or it would need escaping in a
// subject.
func singleName(patterns []string) string {
	if len(patterns) != 1 || wire.EscapeToken(patterns[0]) != patterns[0] {
		return ""
	}
	return patterns[0]
}

// ConfigFromEnv returns a Config for reading over NATS. It takes the server from LOGBRAID_NATS_URL, credentials from
// LOGBRAID_NATS_CREDS, and [other settings] likewise. If neither LOGBRAID_NATS_URL nor its _FILE form is set, it uses
// NATS_URL, together with the other variables of the nats command.
//
// Set other fields as you need them, such as [Config.FilterExpr], and pass the result to [Start].
//
// environ has the form of [os.Environ]. Pass nil for the process's environment. The error lists every invalid setting.
//
// [other settings]: https://github.com/logbraid/logbraid/blob/main/docs/reference/settings.md
func ConfigFromEnv(environ []string) (Config, error) {
	var cfg Config
	loaded := settings.Load(settings.Source{Environ: environ, NATSCLI: true}, &cfg)
	return cfg, loaded.JoinProblems(loaded.Unknown.Err(), cfg.Validate())
}

// filter joins the parts of a valid Config that choose records.
func (c Config) filter() filter.Filter {
	f := filter.Filter{Filter: c.Filter, Since: c.Since}
	for key, value := range c.Fields {
		f.Expr = filter.And(f.Expr, filter.Equal(key, value))
	}
	for _, text := range c.Where {
		condition, _ := filter.ParseCondition(text) // problems has checked it
		f.Expr = filter.And(f.Expr, condition)
	}
	expr, _ := filter.ParseExpr(c.FilterExpr, time.Now()) // likewise
	f.Expr = filter.And(f.Expr, expr)
	return f
}

func newMatcher(c Config) *filter.Matcher { return filter.NewMatcher(c.filter()) }
