package consumer

import (
	"cmp"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/problem"
	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/record"
)

// Config says what to read. The zero value works: everything, from now on, in direct delivery.
type Config struct {
	// NATS says where the server is; the zero value means nats://127.0.0.1:4222. The consumer has a connection of its own: one that is slow is cut off
	// by the server, and nothing else must be on it.
	NATS natsserver.Config

	// Prefix is the first part of the subjects; "" means "logs".
	Prefix string `envconfig:"LOGBRAID_PREFIX"`

	// Filter and Fields say which records are yielded. A filter that names one app or worker, without * and ?,
	// also keeps the others' records from being sent here at all (and with them foreign
	// records on subjects that are not PREFIX.app.worker).
	Filter record.Filter
	// Fields are keys and the values that they must have: a string's text, or any other value's JSON. Numbers
	// are compared as numbers. Dots lead into objects, as in [record.Record.Get].
	Fields map[string]string

	// Group shares the work among all consumers that name the same group: each message goes to one of them. A
	// member cannot know what is missing, so it is told no gap between batches; a batch that is sent
	// again can go to another member, so it may be yielded twice; and a run's records come to several
	// members, each with a part of them in order. In stream delivery the group's place is kept by the
	// server, and what a member had not finished goes to another.
	Group string

	// Buffer is how many bytes may wait to be read, in direct delivery; 0 means 64 MiB. When it is full,
	// what arrives is left out, and counted by a Gap where it would have stood.
	Buffer int

	// Delivery is as the publishers have it: "direct" reads what is published now, "stream" what the stream holds as
	// well. "" means direct.
	Delivery string `envconfig:"LOGBRAID_DELIVERY"`
	// Stream is the stream to read, in stream delivery; "" means LOGS.
	Stream string `envconfig:"LOGBRAID_STREAM"`
	// Since begins with the records at that time, by their own clocks; it finds them as long as these are no
	// more than a minute ahead of the server's. time.Unix(0, 0) is everything that there is. Stream delivery
	// only, as what follows.
	Since time.Time
	// Durable has the server keep the place under this name: reading goes on where it stopped, at the first
	// message of which not every record had been taken out of the iterator, so that records may come
	// again after the end of a process. One process at a time may use a name. Since then
	// counts for the first time only. What the stream removes while nobody reads is not told: the
	// server moves the place along.
	Durable string

	// Diagnostics takes what is said about the connection; nil: nobody is told.
	Diagnostics *slog.Logger
}

const (
	defaultPrefix = "logs"
	defaultBuffer = 64 << 20
)

func (c Config) withDefaults() Config {
	c.Prefix = cmp.Or(c.Prefix, defaultPrefix)
	c.Delivery = cmp.Or(c.Delivery, "direct")
	c.Stream = cmp.Or(c.Stream, "LOGS")
	if !c.NATS.Configured() {
		c.NATS.URL = natsconn.DefaultURL
	}
	if c.Buffer <= 0 {
		c.Buffer = defaultBuffer
	}
	c.NATS.Name = cmp.Or(c.NATS.Name, "logbraid consumer")
	if c.Diagnostics == nil {
		c.Diagnostics = slog.New(slog.NewTextHandler(io.Discard, nil))
	}
	return c
}

// Validate finds everything that is wrong, without connecting.
func (c Config) Validate() error { return c.withDefaults().problems().Err() }

func (c Config) problems() problem.List {
	var l problem.List
	l = append(l, natsconn.Problems(c.NATS)...)
	settings.CheckSubjects(&l, c.Prefix, c.Stream)
	settings.CheckChoice(&l, "LOGBRAID_DELIVERY", c.Delivery, "direct", "stream")
	for name, patterns := range map[string][]string{"Loggers": c.Filter.Loggers, "Apps": c.Filter.Apps, "Workers": c.Filter.Workers} {
		if slices.Contains(patterns, "") || slices.Contains(patterns, "!") {
			l.Add("Filter."+name, "", "has an empty pattern", "etl.*")
		}
	}
	for _, n := range []struct{ name, value string }{{"Group", c.Group}, {"Durable", c.Durable}} {
		if n.value != "" && wire.Token(n.value) != n.value {
			l.Add(n.name, n.value, "is no name: letters, digits, - and _", "errors")
		}
	}
	if c.Delivery != "stream" {
		switch {
		case !c.Since.IsZero():
			l.Add("Since", "", "needs stream delivery: in direct delivery nothing is stored", "")
		case c.Durable != "":
			l.Add("Durable", c.Durable, "needs stream delivery: in direct delivery nothing is stored", "")
		}
	}
	if c.Group != "" && c.Durable != "" {
		l.Add("Durable", c.Durable, "set together with Group, which has a place of its own: keep one", "")
	}
	return l
}

// subject is the narrowest that brings everything the filter lets pass.
func (c Config) subject() string {
	app, worker := only(c.Filter.Apps), only(c.Filter.Workers)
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

// only returns the one name that the patterns let pass, "" if there may be others, or it cannot stand in a subject
// as it is.
func only(patterns []string) string {
	if len(patterns) != 1 || wire.Token(patterns[0]) != patterns[0] {
		return ""
	}
	return patterns[0]
}
