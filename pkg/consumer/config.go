package consumer

import (
	"cmp"
	"log/slog"
	"math"
	"slices"
	"strings"
	"time"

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
// To select records, use FilterExpr, which takes the same expressions as the commands and the Python module. Filter,
// Fields and Where are other forms of such conditions, and all that are set must hold. Add Filter only to have the NATS
// server leave out other apps or workers.
type Config struct {
	// Dir is the log directory to read, or one JSON file in it. The consumer reads the records from the oldest on. That
	// works while the log is written and afterwards, and needs no server and no credentials. So NATS, Prefix, Buffer,
	// Delivery and Stream are not used. "" reads over NATS.
	//
	// Start resolves a relative Dir, Dirs or StateDir, so the program may change its working directory afterwards.
	//
	// To read from another machine, set Dir to the URL of the web page that the master or collector serves. That does
	// not work with Durable. The page's token comes from the URL, or else from LOGBRAID_HTTP_TOKEN or
	// LOGBRAID_HTTP_TOKEN_FILE. An interrupted read resumes by itself. If the page stays unavailable, the loop ends
	// with an error, and the next loop resumes at the same record.
	Dir string `logbraid:"url"`
	// Dirs are further directories or URLs to read together with Dir, as one log. Their records are merged by time. The
	// same happens if Dir is the URL of a status page that serves several logs.
	//
	// A merged log cannot be combined with Durable or UntilEnd, and can be read only once. After a break, the next loop
	// continues. After the end or an error, start a new consumer.
	Dirs []string `logbraid:"url"`
	// Follow waits at the end of Dir for more records, across rotations and restarts, and for a log that does not exist
	// yet. Without Follow, the loop ends after the last record. A consumer over NATS always follows.
	Follow bool
	// RetryFor is how long a consumer that follows a URL retries once the page has become unavailable. 0 means a minute,
	// a negative value not at all, and [Forever] sets no limit. Diagnostics gets a message; a retry is no Gap.
	RetryFor time.Duration
	// Job limits Dir to one job, which is one start of a master or of "logbraid run" with all its workers. It is
	// "last", "previous", or a number or ID from "logbraid jobs". "" means all jobs. "last" and "previous" count only
	// the jobs of Filter.Apps.
	//
	// "last" means the newest job at the time of the first loop over Records. A Durable consumer remembers that job as
	// soon as it has handled a record. A consumer that follows or resumes also reads the jobs that start later, unless
	// UntilEnd is set.
	//
	// A Durable consumer that changes its Job gets a Gap for the records that it has already passed. To read concurrent
	// jobs completely, use a Durable name for each, or leave Job unset.
	Job string
	// UntilEnd follows Job until it has ended or died, and ends the loop when all its records are read. It implies
	// Follow, but the job must exist, as that of an embedded master does once it has started. Do not follow your own
	// job under embedded.Main or "logbraid run": the job waits for the loop, so the loop never ends.
	UntilEnd bool
	// StateDir is where a Durable consumer of Dir saves its position; "" means in the log directory. Set it if the log
	// directory is read-only, or belongs to another user. Log directories that share a StateDir each need their own
	// Durable name.
	StateDir string

	// NATS configures the connection; the zero value means nats://127.0.0.1:4222. The consumer has its own connection,
	// because the server disconnects a slow one, and that must affect nothing else.
	NATS natsserver.Config

	// Prefix is the first token of the subjects; "" means "logs".
	Prefix string `envconfig:"LOGBRAID_PREFIX"`

	// Filter selects records by level, logger, app and worker. If it names one app or worker, without * and ?, the NATS
	// server sends only those records. Records of plain NATS clients then arrive only if their subject has the form
	// PREFIX.app.worker.
	Filter record.Filter
	// Fields are keys and the values that they must have: a string's text, or any other value's JSON. Numbers
	// are compared as numbers. Dots lead into objects, as in [record.Record.Get].
	Fields map[string]string
	// Where are conditions that must all hold, as the commands' --where takes them: "gain<=0", "request.status>=500".
	Where []string
	// FilterExpr is an expression that must hold, as the commands' --filter takes it:
	// `level>=error or (status=500,502 and not "health check")`. "" passes everything.
	FilterExpr string

	// Group shares the work among all consumers with the same group name: each message goes to one member. A run's
	// records are thus spread over the members, and each member gets its share in order. A member gets no Gap between
	// two messages, since another member may have the missing records. If a worker resends a message, two members may
	// get it.
	//
	// In stream delivery, the server keeps the group's position, and redelivers a member's unfinished messages to
	// another member. A member prefetches about one second of work, and keeps it while connected.
	//
	// An operator can limit the group's uncommitted messages with max_ack_pending on its NATS consumer. So commit by
	// time as well as by count. A limit of exactly 1,000 is taken for the server's default, and removed.
	Group string

	// Buffer is how many bytes may wait to be read, in direct delivery; 0 means 64 MiB. When it is full, arriving
	// records are dropped, and a Gap in their place counts them.
	Buffer int

	// Delivery must match the log's delivery mode: "direct" reads what is published now, "stream" what the stream holds
	// as well. "" means direct.
	Delivery string `envconfig:"LOGBRAID_DELIVERY"`
	// Stream is the name of the JetStream stream to read, in stream delivery; "" means LOGS. If several collectors
	// divide the log among them, the consumer also reads their streams, whose names begin with this name and "@".
	Stream string `envconfig:"LOGBRAID_STREAM"`
	// Since skips the records that were logged before this time, by their workers' clocks. It needs Dir or stream
	// delivery. With the zero Time, a directory is read from its beginning, and a stream from now on. To read a whole
	// stream, use time.Unix(0, 0). In a stream, records may be missed if a worker's clock is more than a minute ahead
	// of the server's.
	//
	// A Durable consumer or a Group stores the Since of its first start, and ignores later values.
	Since time.Time
	// Durable makes the consumer resume where it stopped, even after the program restarts. The consumer saves its
	// position, called the checkpoint, under this name. Durable needs Dir or stream delivery. Use each name in only one
	// process at a time. The field Since applies only to the first start.
	//
	// Delivery is at-least-once. A record counts as handled when the loop moves on to the next one. So a restart
	// repeats the record at which you left the loop. The checkpoint is saved every second, and when a loop ends. In a
	// stream, short loops save it at most once a second. After a kill, you get about the last second again.
	//
	// Records that are deleted before they are read give a [Gap]. For how long a stream keeps unread records, see
	// https://github.com/logbraid/logbraid/blob/main/docs/reference/consumers.md#what-the-stream-keeps.
	Durable string
	// ManualCommit advances the position of a Durable consumer, or of a Group in stream delivery, only in
	// [Consumer.Commit]. Set it in a program that stores records in batches: without it a record counts as handled as
	// soon as the loop continues.
	ManualCommit bool

	// Diagnostics receives the consumer's own messages. It gets a warning if the connection is lost, or if a filter for
	// Dir is probably mistyped. It gets an info message when the connection is back. Nil discards the messages,
	// although [Start] may still print to standard error why it is waiting.
	//
	// A consumer may follow the log into which its own program writes. If that program prints or logs each record, it
	// reads its own output forever. The consumer does not stop such a loop. It reports the risk once, at the level
	// info, and names a filter that prevents the loop. That message goes to standard error if Diagnostics is nil or
	// discards info messages.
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
		c.Diagnostics = slog.New(slog.DiscardHandler)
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

// ConfigFromEnv returns the settings for reading over NATS from the LOGBRAID_ variables, falling back to NATS_URL and
// the like. Add your filter and starting point, and pass the result to [Start].
//
// environ has the form of os.Environ. Pass nil for the process's environment. The error lists every problem.
func ConfigFromEnv(environ []string) (Config, error) {
	var cfg Config
	loaded := settings.Load(settings.Source{Environ: environ}, &cfg)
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
