package groups

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/admin/histogram"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

// Rules numbers the rules by which records are grouped. Saved groups of other rules need a migration.
const Rules = 2

// Silence is how long a group must be absent to count as new again.
const Silence = time.Hour

// A Group is the records of one bug. With a stack trace that names an error, they have one app, error type, causes and frames.
// Otherwise they have one app, logger, level and type of error, and the same words but for values.
type Group struct {
	ID     string       `json:"id"` // the same in each reading of a log
	App    string       `json:"app"`
	Logger string       `json:"logger"`
	Level  record.Level `json:"level"`
	Type   string       `json:"type,omitempty"` // of the error, such as KeyError
	Text   string       `json:"text"`           // message and error, with # for a value and * for a word that varies

	Title    string    `json:"title"`    // what it says, for people; set by Copy
	Messages []Message `json:"messages"` // the different ones; in a Copy the new ones first, then the commonest

	Status int    `json:"status,omitempty"` // of HTTP
	Where  string `json:"where,omitempty"`  // the innermost of the application's frames
	Cause  string `json:"cause,omitempty"`  // the type of the root cause, where the stack has a chain of errors
	Trace  string `json:"trace,omitempty"`  // fingerprint of the stack

	Endings []string `json:"endings,omitempty"` // the newest signals and exit statuses of failed processes, or tasks; at most 8

	Count   uint64    `json:"count"`
	First   time.Time `json:"first"`
	Since   time.Time `json:"since"` // First, or when it came back after an hour of silence
	Last    time.Time `json:"last"`
	Workers []string  `json:"workers"` // the newest, at most 50
	Runs    []string  `json:"runs"`    // the newest, at most 8

	// Example is the newest record of the group as text, without its stack. Run and Seq find it in the log.
	Example string `json:"example"`
	Run     string `json:"run"`
	Seq     uint64 `json:"seq"`

	// Told is set by who has told people of the group. If it then comes back after silence, it counts from 0 and is not Told.
	Told bool `json:"told,omitempty"`

	// ShowApp has Who name the app.
	ShowApp bool `json:"-"`

	// Bars are the numbers of the last quarter of an hour before Last, in half minutes, oldest first.
	Bars   [30]uint32 `json:"bars"`
	newest int64      // number of the last bar, counted from 1970

	times histogram.Histogram // empty without Set.Charts
	words []string            // of Text
	line  []byte              // the newest record, until somebody asks for it as text
	gone  bool                // forgotten, or one with others
}

const (
	maxNames   = 50
	maxRuns    = 8
	maxExample = 1000 // bytes
)

// Copy returns a group that shares nothing with g.
func (g *Group) Copy() Group {
	c := *g
	c.Example, c.line = g.Newest(), nil
	c.Title, c.Messages, c.Workers, c.Runs = g.title(), g.byCount(), slices.Clone(g.Workers), slices.Clone(g.Runs)
	c.Endings = slices.Clone(g.Endings)
	return c
}

// title is the group's only message, or the words that all share. Where those would hide what went wrong, it is the commonest.
func (g *Group) title() string {
	detailed := slices.ContainsFunc(g.Messages, func(m Message) bool { return slices.ContainsFunc(m.words, isDetail) })
	switch n := len(g.Messages); {
	case n == 1 && g.Unlisted() == 0:
		return g.Messages[0].String()
	case n == 0, !g.byStack() && !detailed && readable.in(g.Text):
		return g.Text
	case g.Unlisted() > 0:
		return g.byCount()[0].String() + " (and other messages)"
	case n == 2:
		return g.byCount()[0].String() + " (and 1 other message)"
	default:
		return fmt.Sprintf("%s (and %d other messages)", g.byCount()[0], n-1)
	}
}

// What says what a group is about, as a record's text does. It can do nothing to a terminal.
func (g *Group) What() string {
	title := g.title()
	what := strings.TrimSpace(strings.ToUpper(g.Level.String())+" "+g.Logger) + " " + title
	if !strings.Contains(title, g.Type) {
		what += " (" + g.Type + ")"
	}
	if g.Status != 0 && !strings.Contains(title, fmt.Sprint("status ", g.Status)) {
		what += fmt.Sprintf(" (status %d)", g.Status)
	}
	if endings := strings.Join(g.Endings, ", "); !strings.Contains(title, endings) {
		what += ": " + endings
	}
	if g.Where != "" {
		what += " in " + g.Where
	}
	if !strings.Contains(title, g.Cause) {
		what += ", caused by " + g.Cause
	}
	return text.Printable(what)
}

// Resembles reports whether an older version could have put the group's records into another. It may also have missed the
// logger's name in a line of text, and kept it in front of the message, or have missed the error in the field err.
func (g *Group) Resembles(old Group) bool {
	words := normalize(old.Text)
	if i := strings.Index(old.Text, g.Logger); old.Unnamed() && g.Logger != old.Logger && i >= 0 {
		words = normalize(strings.TrimLeft(old.Text[i+len(g.Logger):], ":]|- "))
	}
	return g.App == old.App && (g.Logger == old.Logger || old.Unnamed()) && g.Level == old.Level && (old.Status == 0 || old.Status == g.Status) &&
		(strings.Contains(old.Text, "msg="+variable) ||
			strings.HasSuffix(g.Type, old.Type) && (overlap(words, g.words) || overlap(words[1:], g.words) && words[0] == g.Logger+":" ||
				strings.Contains(g.Newest(), " err") && strings.HasPrefix(g.Text, old.Text+":")))
}

// Unnamed reports whether the group is of lines in which no logger's name was found.
func (g *Group) Unnamed() bool { return g.Logger == "stderr" || g.Logger == "stdout" }

// Who names the workers, or says how many they are.
func (g *Group) Who() string {
	if g.ShowApp {
		return text.Printable(g.App) + "/" + g.workers()
	}
	return g.workers()
}

func (g *Group) workers() string {
	switch n := len(g.Workers); {
	case n >= maxNames:
		return fmt.Sprintf("%d+ workers", n)
	case n > 3:
		return fmt.Sprintf("%d workers", n)
	}
	return text.Printable(strings.Join(slices.SortedFunc(slices.Values(g.Workers), text.CompareNames), ", "))
}

// Over returns the group's number of records in each bar of a chart of records that include its own.
func (g *Group) Over(chart histogram.Bars) []uint64 { return g.times.Over(chart) }

// Ref finds the example in the log.
func (g *Group) Ref() reader.Ref { return reader.Ref{Time: g.Last, Run: g.Run, Seq: g.Seq} }

// returnAt notes that a record comes at a time, which may end a silence.
func (g *Group) returnAt(t time.Time) {
	if t.Sub(g.Last) < Silence {
		return
	}
	g.Since = t
	if g.Told {
		g.Told, g.Count, g.Workers, g.Runs, g.Messages = false, 0, nil, nil, nil
		g.Endings = nil
	}
}

// add counts a record, but for its message.
func (g *Group) add(r *record.Record) {
	g.Level = max(g.Level, r.Level)
	if how := describeExit(r); how != "" {
		g.Endings = newest(g.Endings, []string{how}, maxEndings)
	}
	g.join(&Group{
		Count: 1, First: r.Time, Since: g.Since, Last: r.Time, Workers: []string{r.Worker}, Runs: []string{r.Run},
		line: r.Line, Run: r.Run, Seq: r.Seq, Bars: [30]uint32{29: 1}, newest: r.Time.Unix() / 30,
	})
}

// Newest brings Example up to date and returns it. Of the groups that [Set] returns, only that of Add needs this.
func (g *Group) Newest() string {
	if len(g.line) > 0 {
		g.Example, g.line = Example(g.line), g.line[:0]
	}
	return g.Example
}

// Example returns a record as a group shows it.
func Example(line []byte) string {
	first, _, _ := bytes.Cut(record.AppendText(nil, line, record.TextOptions{Stack: true}), []byte("\n")) // without the stack
	return text.Clip(string(first), maxExample)
}

// moveBars makes a later bar the last one.
func (g *Group) moveBars(newest int64) {
	if by := newest - g.newest; by > 0 {
		var moved [len(g.Bars)]uint32
		if by < int64(len(g.Bars)) {
			copy(moved[:], g.Bars[by:])
		}
		g.Bars, g.newest = moved, newest
	}
}

// join adds what another group has.
func (g *Group) join(other *Group) {
	g.times.Merge(&other.times)
	g.moveBars(other.newest)
	for i := range other.Bars {
		if at := i - int(g.newest-other.newest); at >= 0 {
			g.Bars[at] += other.Bars[i]
		}
	}
	if g.Count == 0 || other.First.Before(g.First) {
		g.First, g.Since = other.First, other.Since
	}
	if !other.Last.Before(g.Last) {
		g.Last, g.Example, g.Run, g.Seq = other.Last, other.Example, other.Run, other.Seq
		g.line = g.line[:0]
		if len(other.line) > 2*maxExample { // too long to keep
			g.Example = Example(other.line)
		} else {
			g.line = append(g.line, other.line...)
		}
	}
	for _, m := range other.Messages {
		g.addMessage(m, false)
	}
	g.Count += other.Count
	g.Endings = newest(g.Endings, other.Endings, maxEndings)
	g.Workers, g.Runs = newest(g.Workers, other.Workers, maxNames), newest(g.Runs, other.Runs, maxRuns)
}

// newest puts names at the end of a list that has each once.
func newest(list, names []string, most int) []string {
	for _, name := range names {
		if len(list) > 0 && list[len(list)-1] == name {
			continue
		}
		list = append(slices.DeleteFunc(list, func(s string) bool { return s == name }), name)
	}
	return list[max(0, len(list)-most):]
}
