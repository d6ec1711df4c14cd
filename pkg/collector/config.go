package collector

import (
	"cmp"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/record"
)

// Config says what to collect and where to put it. The zero value works.
type Config struct {
	// Dir is the log directory; "" means "logs". It holds the checkpoint journal and the lock
	// (Dir/.logbraid) and rejected.jsonl, and is made when it is not there. One collector at a time
	// may use it. Where the files go is for Handlers to say.
	Dir string `envconfig:"LOGBRAID_DIR"`

	// Handlers say where records go, which of them, and in what form. The options are listed at
	// https://github.com/logbraid/logbraid/blob/main/docs/reference/handlers.md. For example:
	//
	//	console://stderr?level=warn&color=auto
	//	file:///var/log/etl/app.log?level=info&rotate=100MiB&every=24h&keep=7
	//	json://logs/{logger}.jsonl?logger=trades.*
	//	otlp://127.0.0.1:4318/v1/logs
	//
	// A relative path is relative to the working directory, wherever Dir is. Files are in Dir or below it.
	// Empty means json://DIR/app.jsonl, file://DIR/app.log and console://stderr?level=warn. These are there, too, when all
	// that are given are otlp handlers.
	Handlers []string `envconfig:"LOGBRAID_HANDLERS"`
	// Extra are handlers of the caller's own.
	Extra []UserHandler
	// Formats can be named by a handler URL's format option. A formatter is called by one goroutine at
	// a time. What it returns for a record is written as it is, with a newline added when there is none.
	Formats map[string]logrus.Formatter

	// Prefix is the first part of the subjects: the collector subscribes to PREFIX.>. "" means "logs".
	Prefix string `envconfig:"LOGBRAID_PREFIX"`
	// Apps are those whose records are taken, where several collectors share the work; none means all.
	Apps []string `envconfig:"LOGBRAID_APPS"`
	// Partitions are those that this collector takes, where the NATS server spreads the workers over a fixed number:
	// "0-3/12". "none/12" hands over all that it had. "" means no partitioning.
	// See https://github.com/logbraid/logbraid/blob/main/docs/guides/several-machines.md.
	Partitions string `envconfig:"LOGBRAID_PARTITIONS"`
	// Failover makes this collector one of a pair with the same Stream.Name and Partitions, in stream delivery. While the other
	// one reads, Start succeeds and the collector stands by. It takes over when the other is gone or frozen.
	Failover bool `envconfig:"LOGBRAID_FAILOVER"`
	// NATS is where to connect to. Its zero value means nats://127.0.0.1:4222.
	NATS natsserver.Config

	// Delivery is how batches come: DeliveryDirect or DeliveryStream. "" means direct.
	Delivery string `envconfig:"LOGBRAID_DELIVERY"`
	// Stream is the stream, in stream delivery.
	Stream StreamConfig

	// FSync is "never", "always" or a duration; "" means "1s". It says when what is written is forced to the disk.
	FSync string `envconfig:"LOGBRAID_FSYNC"`

	// Backlog is how many bytes of memory messages may take that wait for their commit; 0 means 256 MiB. It should be
	// more than the publishers' batches together. Beyond it, batches are left to be sent again.
	Backlog int

	// Clock is what rotation by time and retention by age go by; nil: time.Now. Nothing else depends on
	// what time it is. It is called by several goroutines.
	Clock func() time.Time

	// Locked, if not nil, is called once by Start when it holds the directory's lock, before it waits for NATS.
	Locked func()

	// Run is the ID of the run of the collector's own records, by which readers know the job. It must be new to the log.
	// "": a random one.
	Run string

	// Version is told in the record that a collector writes when it starts.
	Version string
	// StartFields are added to that record.
	StartFields []slog.Attr
	// LastRecord, if not nil, is called once by Close when everything else is committed. Unless msg is empty, the collector
	// writes the result as a record of its own; it tries once. With these two a program logs what ran and how it ended, as
	// https://github.com/logbraid/logbraid/blob/main/docs/reference/records.md describes.
	LastRecord func() (level record.Level, msg string, fields []slog.Attr)
	// Diagnostics gets what the collector has to say about itself; nil: nothing. What concerns the log
	// itself (damage, lost records) is written into the log as well.
	Diagnostics *slog.Logger

	// ConsoleOut and ConsoleErr are where console://stdout and console://stderr write; nil: os.Stdout, os.Stderr.
	ConsoleOut, ConsoleErr io.Writer
	// ConsoleFilter, if not nil, says whether the console handlers get the records of a run. The writer calls it for each
	// batch, so it must not wait.
	ConsoleFilter func(record.Identity) bool
	// NoColor makes color=auto mean never. Programs set it when the environment variable NO_COLOR is not
	// empty (https://no-color.org).
	NoColor bool

	// For tests.
	fs   filesystem.FS // nil: the operating system's
	calm time.Duration // 0: see health
}

// What problems are named after: where a program's user gives the value.
const (
	settingDir        = "LOGBRAID_DIR"
	settingHandlers   = handlerurl.Setting
	settingFSync      = "LOGBRAID_FSYNC"
	settingDelivery   = "LOGBRAID_DELIVERY"
	settingStream     = "LOGBRAID_STREAM"
	settingPartitions = "LOGBRAID_PARTITIONS"
)

// A plan is a configuration that was found good, with everything that was left open filled in.
type plan struct {
	Config
	dir        string // absolute
	policy     logdir.Policy
	handlers   []handlerurl.Spec // of files, Place is relative to dir
	keep       source.Keep
	partitions wire.Partitions
}

// Retires reports whether the collector takes no partition, so that its work is done when [Start] returns.
func (c Config) Retires() bool {
	p, err := wire.ParsePartitions(c.Partitions)
	return err == nil && p.Of > 0 && len(p.List) == 0
}

// Validate finds everything that is wrong, without starting anything. The error is a list, each problem
// named by the variable that a program's user sets.
func (c Config) Validate() error {
	_, err := c.plan()
	return err
}

// plan fills in the defaults and finds everything that is wrong. It leaves nothing on the disk.
func (c Config) plan() (*plan, error) {
	var l problem.List
	p := &plan{Config: c}
	if p.Dir == "" {
		p.Dir = "logs"
	}
	var err error
	if p.dir, err = filepath.Abs(p.Dir); err != nil {
		l.Add(settingDir, p.Dir, err.Error(), "/var/log/etl")
	} else if reason := checkDir(p.dir); reason != "" {
		l.Add(settingDir, p.Dir, reason, "/var/log/etl")
	}
	if p.Prefix == "" {
		p.Prefix = "logs"
	}
	if p.policy, err = logdir.ParsePolicy(c.FSync); err != nil {
		l.Add(settingFSync, c.FSync, "must be never, always, or a duration", "1s")
	}
	p.planStream(&l)
	if p.partitions, err = wire.ParsePartitions(c.Partitions); err != nil {
		l.Add(settingPartitions, c.Partitions, err.Error(), "0-3/12")
	} else if p.partitions.Of > 0 && len(c.Apps) > 0 {
		l.Add(settingPartitions, c.Partitions, "set together with LOGBRAID_APPS: keep one", "")
	}
	p.checkFailover(&l)
	if p.Backlog <= 0 {
		p.Backlog = 256 << 20
	}
	if p.NATS.Name == "" {
		p.NATS.Name = "logbraid collector"
	}
	if !p.NATS.Configured() {
		p.NATS.URL = natsconn.DefaultURL
	}
	l = append(l, natsconn.Problems(p.NATS)...)
	p.planHandlers(&l)
	return p, l.Err()
}

// checkDir says why a directory cannot be used, or "". One that does not exist is made later, so what
// counts is the nearest one above it that does.
func checkDir(dir string) string {
	for {
		fi, err := os.Stat(dir)
		switch {
		case err == nil && !fi.IsDir():
			return dir + " is not a directory"
		case err == nil:
			f, err := os.CreateTemp(dir, ".logbraid-*")
			if err != nil {
				return "cannot be written to: " + cause(err)
			}
			_ = f.Close()
			_ = os.Remove(f.Name())
			return ""
		case !os.IsNotExist(err) || filepath.Dir(dir) == dir:
			return "cannot be used: " + cause(err)
		}
		dir = filepath.Dir(dir)
	}
}

// cause leaves out of a file error what the problem says already.
func cause(err error) string {
	if pe, ok := err.(*os.PathError); ok {
		return pe.Err.Error()
	}
	return err.Error()
}

// How batches come to the collector.
const (
	DeliveryDirect = "direct" // core NATS; the collector acknowledges, after its commit
	DeliveryStream = "stream" // JetStream stores and acknowledges; the collector reads
)

// StreamConfig says what the stream is like that the collector makes when there is none. One that an operator
// has made keeps its own room and compression; it is refused where its settings could lose records.
type StreamConfig struct {
	// Name of the stream; "" means LOGS.
	Name string `envconfig:"LOGBRAID_STREAM"`
	// MaxBytes is the room in it; 0 means 1 GiB. When it is used up, publishers keep their records.
	// A start never sets the limit below what the stream holds.
	MaxBytes int64 `envconfig:"LOGBRAID_STREAM_MAX_BYTES"`
	// Keep is what stays in the stream for analysts once it is committed: a duration, a size, or both,
	// separated by a space or a comma, and then both are upper bounds. "" and "0" mean nothing.
	Keep string `envconfig:"LOGBRAID_STREAM_KEEP"`
	// Compression of the stream's files: "none" or "s2"; "" means none.
	Compression string `envconfig:"LOGBRAID_STREAM_COMPRESSION"`
	// Replicas is on how many servers of a cluster the stream is. With 3 it survives the loss of one. 0 means 1, and leaves
	// a stream as it is.
	Replicas int `envconfig:"LOGBRAID_STREAM_REPLICAS"`
	// Forget is how long another collector or a durable consumer of the stream may be gone: until then the stream keeps what it
	// has not read. 0 means 24 h.
	Forget time.Duration `envconfig:"LOGBRAID_STREAM_FORGET"`
	// Duplicates is how long JetStream remembers a batch so as not to store it twice, at about 130 bytes of memory for each.
	// The collector drops later copies. 0 means 10 s.
	Duplicates time.Duration `envconfig:"LOGBRAID_STREAM_DUPLICATES"`
	// OnDisk is how many streams, counting each replica, are stored on the disk of the log directory. If MaxBytes is 0, each start
	// caps the limit at what the stream holds plus its share of a third of the free space, so that a backlog leaves room to write
	// it. 0 means none, and no cap; for an embedded master it means 1.
	OnDisk int `envconfig:"LOGBRAID_STREAMS_ON_DISK"`
}

const (
	defaultStream   = "LOGS"
	defaultMaxBytes = 1 << 30
	minMaxBytes     = source.MinMaxBytes
)

// planStream fills in the stream's defaults and finds what is wrong with it.
func (p *plan) planStream(l *problem.List) {
	if p.Delivery == "" {
		p.Delivery = DeliveryDirect
	}
	s := &p.Stream
	if s.Name == "" {
		s.Name = defaultStream
	}
	settings.CheckSubjects(l, p.Prefix, s.Name)
	settings.CheckChoice(l, settingDelivery, p.Delivery, DeliveryDirect, DeliveryStream)
	if s.OnDisk < 0 {
		l.Add("LOGBRAID_STREAMS_ON_DISK", strconv.Itoa(s.OnDisk), "must be 0 or more", "1")
	}
	if s.MaxBytes != 0 {
		s.OnDisk = 0 // only the default is capped
	}
	switch {
	case s.MaxBytes == 0:
		s.MaxBytes = defaultMaxBytes
	case s.MaxBytes < minMaxBytes:
		l.Add(settingStream+"_MAX_BYTES", settings.Size(s.MaxBytes).String(), "less than "+settings.Size(minMaxBytes).String(), "1GiB")
	}
	if s.Compression == "" {
		s.Compression = "none"
	}
	if s.Replicas < 0 || s.Replicas > 5 {
		l.Add(settingStream+"_REPLICAS", strconv.Itoa(s.Replicas), "must be 1 to 5", "3")
	}
	s.Forget = cmp.Or(s.Forget, 24*time.Hour)
	if s.Forget < 0 {
		l.Add(settingStream+"_FORGET", s.Forget.String(), "must be more than 0", "24h")
	}
	s.Duplicates = cmp.Or(s.Duplicates, 10*time.Second)
	if s.Duplicates < 100*time.Millisecond {
		l.Add(settingStream+"_DUPLICATES", s.Duplicates.String(), "must be at least 100ms", "10s")
	}
	settings.CheckChoice(l, settingStream+"_COMPRESSION", s.Compression, "none", "s2")
	var err error
	if p.keep, err = source.ParseKeep(s.Keep); err != nil {
		l.Add(settingStream+"_KEEP", s.Keep, err.Error(), "24h 512MiB")
	} else if p.keep.Bytes > s.MaxBytes/2 {
		l.Add(settingStream+"_KEEP", s.Keep, "more than half of "+settingStream+"_MAX_BYTES: the rest is needed for new records", "512MiB")
	}
}
