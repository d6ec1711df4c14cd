package groups

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	maxGroups = 1000 // bounds the memory
	maxKnown  = 10 * maxGroups
)

// Set finds the groups of a log. It is not for concurrent use.
type Set struct {
	// Causes has Add mark a message as New if its group was Told without that cause.
	Causes bool
	// Charts has Add keep what [Group.Over] needs.
	Charts bool

	level  record.Level
	byKind map[kind][]*Group
	known  map[saying]*Group // a short way to the group of a text that was seen before

	texts    shapes[string] // of sayings
	messages shapes[Message]

	origins map[uint64]origin
	seed    maphash.Seed

	unreported unreported

	all       int
	forgotten int
}

// A kind is what all groups share that could become one.
type kind struct {
	app, logger, errorType string
	level                  record.Level
	words                  int
	status                 int
	trace                  string
}

// A saying is a record without its values. Its kind has no number of words.
type saying struct {
	kind
	text string
}

// byStack reports whether the stack alone decides. One without an error's type may be that of a log call, of which a function
// has several; and Go has the same few types for most errors.
func (g *Group) byStack() bool { return g.Trace != "" && g.Type != "" && g.Type[0] != '*' }

func (g *Group) kind() kind {
	if g.byStack() {
		return kind{app: g.App, errorType: g.Type, status: g.Status, trace: g.Trace}
	}
	return kind{g.App, g.Logger, g.Type, g.Level, len(g.words), g.Status, g.Trace}
}

// NewSet returns Set of the records at a level and above.
func NewSet(level record.Level) *Set {
	return &Set{
		level: level, byKind: map[kind][]*Group{}, known: map[saying]*Group{}, origins: map[uint64]origin{}, seed: maphash.MakeSeed(),
		unreported: unreported{told: map[string]time.Time{}},
	}
}

// An entry is a record, taken apart for grouping.
type entry struct {
	record record.Record
	origin origin
	saying saying
}

// read takes a line of the log apart, if it belongs into a group.
func (g *Set) read(line []byte) (e entry, ok bool) {
	if level, _ := jsonline.ScanLevel(line); record.Level(level) < g.level {
		return e, false
	}
	r, err := record.Parse(line)
	if err != nil || r.Logger == wire.OwnLogger && strings.HasPrefix(r.Msg, "level changed") { // somebody has asked for that
		return e, false
	}
	if IsOfTask(&r) { // one group, also if a task has a field such as status or err
		return entry{record: r, saying: saying{kind{app: r.App, logger: r.Logger, level: r.Level}, r.Msg}}, true
	}
	r.Error, r.Stack = r.Cause(), stackOf(&r)
	status := statusOf(&r)
	unwrap(&r)
	var o origin
	if !isExit(&r) { // which has one group with or without the stack of a crash
		o = g.originOf(r.Stack)
	}
	if o.errorType == "" {
		o.errorType = text.Clip(errorType(&r), maxText)
	}
	k := kind{r.App, text.Clip(r.Logger, maxText), o.errorType, r.Level, 0, status, o.fingerprint}
	separate := firstLine(r.Error)
	if strings.Contains(r.Msg, r.Error) {
		separate = ""
	}
	words := g.texts.get(func() string { return strings.Join(wordsOf(&r), " ") }, firstLine(r.Msg), separate)
	return entry{r, o, saying{k, words}}, true
}

// group returns the group that the record would begin.
func (e *entry) group() *Group {
	s := &e.saying
	return &Group{
		App: s.app, Logger: s.logger, Level: s.level, Type: s.errorType, Status: s.status, Trace: s.trace, Where: e.origin.where, Cause: e.origin.cause,
		Text: s.text, words: normalize(s.text),
	}
}

// Add counts a line of the log, given without its newline, and returns its group; nil if it is not severe enough.
func (g *Set) Add(line []byte) *Group {
	e, ok := g.read(line)
	if !ok {
		return nil
	}
	found := g.known[e.saying]
	if found == nil || found.gone {
		if len(g.known) >= maxKnown {
			clear(g.known)
		}
		found = g.find(e.group())
		g.known[e.saying] = found
	}
	found.returnAt(e.record.Time)
	found.addMessage(g.messageOf(&e, found), g.Causes && found.Told)
	found.add(&e.record)
	g.mergeDeath(&e.record, found)
	if g.Charts {
		found.times.Add(line)
	}
	return found
}

// messageOf returns a record's message; or another of its shape, if the group cannot tell the difference.
func (g *Set) messageOf(e *entry, group *Group) Message {
	text := said(&e.record, e.origin)
	m := g.messages.get(func() Message { return newMessage(text) }, text)
	if m.said == text || !hasCode(m.Pattern) && slices.ContainsFunc(group.Messages, func(known Message) bool { return known.Varies && known.Pattern == m.Pattern }) {
		return m
	}
	return newMessage(text)
}

// originOf remembers stacks by their hash: a bug repeats itself, and parsing costs more than all the rest.
func (g *Set) originOf(stack string) origin {
	if stack == "" {
		return origin{}
	}
	key := maphash.String(g.seed, stack)
	o, ok := g.origins[key]
	if !ok {
		if len(g.origins) >= maxGroups {
			clear(g.origins)
		}
		o = originOf(stack)
		g.origins[key] = o
	}
	return o
}

// find returns the group that takes a candidate's records: an existing one, or the candidate.
func (g *Set) find(group *Group) *Group {
	k, words := group.kind(), group.words
	for _, other := range g.byKind[k] {
		if group.byStack() {
			other.Text = strings.Join(generalize(strings.Split(other.Text, " "), strings.Split(group.Text, " ")), " ")
			return other
		}
		if fits(other.words, words) {
			if other.Text != group.Text { // neither stands for both
				other.Text = strings.Join(other.words, " ")
			}
			return other
		}
	}
	if len(words) > 2 {
		words = widen(words, g.byKind[k], func(other *Group) []string { return other.words })
		group.words = words
	}
	if !group.byStack() && slices.Contains(words, anyWord) {
		told := true
		for _, other := range slices.Clone(g.byKind[k]) {
			if fits(words, other.words) {
				told = told && other.Told
				group.join(other)
				group.Told, group.Text = told, strings.Join(words, " ")
				g.forget(other)
			}
		}
	}
	h := fnv.New32a()
	fmt.Fprintf(h, "{%s %s %s %d %d}%s", k.app, k.logger, k.errorType, k.level, k.words, k.trace)
	if k.status != 0 {
		fmt.Fprint(h, k.status)
	}
	if !group.byStack() {
		fmt.Fprint(h, strings.Join(words, " "))
	}
	group.ID = fmt.Sprintf("%06x", h.Sum32()>>8)
	g.Put(group)
	return group
}

// Put adds a group, such as one of an earlier reading.
func (g *Set) Put(group *Group) {
	if g.all >= maxGroups {
		g.makeRoom()
	}
	if group.words == nil {
		group.words = normalize(group.Text)
	}
	for i := range group.Messages {
		group.Messages[i].words = splitPattern(group.Messages[i].Pattern)
	}
	g.byKind[group.kind()] = append(g.byKind[group.kind()], group)
	g.all++
}

// same returns the groups that stand for the same bug as a group of another reading.
func (g *Set) same(group *Group) []*Group {
	if group.words == nil {
		group.words = normalize(group.Text)
	}
	return slices.DeleteFunc(slices.Clone(g.byKind[group.kind()]), func(other *Group) bool {
		return !group.byStack() && !overlap(other.words, group.words)
	})
}

func (g *Set) forget(group *Group) {
	k := group.kind()
	if g.byKind[k] = slices.DeleteFunc(g.byKind[k], func(other *Group) bool { return other == group }); len(g.byKind[k]) == 0 {
		delete(g.byKind, k)
	}
	g.all--
	*group = Group{gone: true}
}

// makeRoom forgets the oldest group of the kind that has most. So a message that is new each time pushes out only its like.
func (g *Set) makeRoom() {
	var oldest *Group
	most := 0
	for _, groups := range g.byKind {
		for _, group := range groups {
			if len(groups) > most || len(groups) == most && group.Last.Before(oldest.Last) {
				oldest, most = group, len(groups)
			}
		}
	}
	g.forget(oldest)
	g.forgotten++
}

// ByKind returns the groups themselves, in lists of those with one app, logger, level, type and number of words.
func (g *Set) ByKind() (lists [][]*Group) {
	for _, groups := range g.byKind {
		for _, group := range groups {
			group.Newest()
		}
		lists = append(lists, slices.Clone(groups))
	}
	return lists
}

// All returns the groups themselves, the newest first. They are valid until the next Add.
func (g *Set) All() []*Group {
	all := slices.Concat(g.ByKind()...)
	slices.SortFunc(all, func(a, b *Group) int { return cmp.Or(b.Last.Compare(a.Last), cmp.Compare(a.ID, b.ID)) })
	return all
}

// List returns copies of the groups, the newest first, and how many were forgotten.
func (g *Set) List() (list []Group, forgotten int) {
	list = make([]Group, 0, g.all)
	for _, group := range g.All() {
		list = append(list, group.Copy())
	}
	return list, g.forgotten
}
