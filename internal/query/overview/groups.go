package overview

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	// maxGroups bounds the memory.
	maxGroups = 1000

	// maxVariants is how many groups may differ in the same single word. Then that word is taken for a value, such as a
	// name, and the groups become one, with anyWord in its place.
	maxVariants = 8
	anyWord     = "*"
)

// Groups finds the groups of a log. It is not for concurrent use.
type Groups struct {
	level  record.Level
	byKind map[kind][]*Group
	known  map[saying]*Group // a short way to the group of a text that was seen before

	origins map[uint64]origin
	seed    maphash.Seed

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

// NewGroups returns Groups of the records at a level and above.
func NewGroups(level record.Level) *Groups {
	return &Groups{level: level, byKind: map[kind][]*Group{}, known: map[saying]*Group{}, origins: map[uint64]origin{}, seed: maphash.MakeSeed()}
}

// WentWrong returns the groups of a log directory from a time on, the newest first. If warnings or errors since then may be
// missing from them, partial says why.
func WentWrong(ctx context.Context, dir string, since time.Time) (list []Group, partial string, err error) {
	source, err := reader.Locate(dir)
	if err != nil || source.Output.Former {
		return nil, "errors are not listed: that needs one JSON file that gets them all", nil
	}
	level, notLevel := record.ParseLevel(strings.TrimPrefix(source.Output.Filter, "level="))
	if source.Output.Filter != "" && (notLevel != nil || level > record.Warn) {
		partial = "the list of errors may be incomplete: " + source.Output.Lacks()
	}
	groups := NewGroups(record.Warn)
	f := filter.Filter{Since: since, Filter: record.Filter{Level: record.Warn}}
	err = source.Alone().Read(ctx, reader.Request{Filter: f, SkipBelow: record.Warn}, func(f reader.Found) error { groups.Add(f.Line); return nil })
	list, _ = groups.List()
	return list, partial, err
}

// Add counts a line of the log, given without its newline, and returns its group; nil if it is not severe enough.
func (g *Groups) Add(line []byte) *Group {
	if level, _ := jsonline.ScanLevel(line); record.Level(level) < g.level {
		return nil
	}
	r, err := record.Parse(line)
	if err != nil || r.Logger == wire.OwnLogger && strings.HasPrefix(r.Msg, "level changed") { // somebody has asked for that
		return nil
	}
	r.Stack = stackOf(&r)
	status := statusOf(&r)
	unwrap(&r)
	o := g.originOf(r.Stack)
	if o.errorType == "" {
		o.errorType = text.Clip(errorType(&r), maxText)
	}
	s := saying{kind{r.App, text.Clip(r.Logger, maxText), o.errorType, r.Level, 0, status, o.fingerprint}, strings.Join(wordsOf(&r), " ")}
	found := g.known[s]
	if found == nil || found.gone {
		if len(g.known) >= 10*maxGroups {
			clear(g.known)
		}
		found = g.find(&Group{
			App: s.app, Logger: s.logger, Level: s.level, Type: s.errorType, Status: status, Trace: s.trace, Where: o.where, Cause: o.cause,
			Text: s.text, words: normalize(s.text),
		})
		g.known[s] = found
	}
	found.add(&r)
	return found
}

// originOf remembers stacks by their hash: a bug repeats itself, and parsing costs more than all the rest.
func (g *Groups) originOf(stack string) origin {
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
func (g *Groups) find(group *Group) *Group {
	k, words := group.kind(), group.words
	variants := make([][]*Group, len(words)) // that differ in this word alone
	for _, other := range g.byKind[k] {
		if group.byStack() {
			other.Text = strings.Join(generalize(strings.Split(other.Text, " "), strings.Split(group.Text, " ")), " ")
			return other
		}
		switch at, n := difference(other.words, words); n {
		case 0:
			if other.Text != group.Text { // neither stands for both
				other.Text = strings.Join(other.words, " ")
			}
			return other
		case 1:
			variants[at] = append(variants[at], other)
		}
	}
	if at := slices.IndexFunc(variants, func(same []*Group) bool { return len(same) >= maxVariants-1 }); at >= 0 && len(words) > 2 {
		for _, other := range variants[at] {
			for i, word := range other.words {
				if word != words[i] {
					words[i] = anyWord
				}
			}
		}
	}
	if !group.byStack() && slices.Contains(words, anyWord) {
		told := true
		for _, other := range slices.Clone(g.byKind[k]) {
			if _, n := difference(words, other.words); n == 0 {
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
func (g *Groups) Put(group *Group) {
	if g.all >= maxGroups {
		g.makeRoom()
	}
	if group.words == nil {
		group.words = normalize(group.Text)
	}
	g.byKind[group.kind()] = append(g.byKind[group.kind()], group)
	g.all++
}

// Has reports whether one of the groups stands for the same bug as a group of another reading.
func (g *Groups) Has(group *Group) bool {
	return slices.ContainsFunc(g.byKind[group.kind()], func(other *Group) bool { return group.byStack() || overlap(other.words, group.words) })
}

// overlap reports whether one message could be in the groups of two texts.
func overlap(a, b []string) bool {
	return slices.EqualFunc(a, b, func(x, y string) bool { return x == y || x == anyWord || y == anyWord })
}

// difference returns in how many words a text differs from a group's, and the last of them.
func difference(group, text []string) (at, n int) {
	for i := range text {
		if group[i] != text[i] && group[i] != anyWord {
			at, n = i, n+1
		}
	}
	return at, n
}

func (g *Groups) forget(group *Group) {
	k := group.kind()
	if g.byKind[k] = slices.DeleteFunc(g.byKind[k], func(other *Group) bool { return other == group }); len(g.byKind[k]) == 0 {
		delete(g.byKind, k)
	}
	g.all--
	*group = Group{gone: true}
}

// makeRoom forgets the oldest group of the kind that has most. So a message that is new each time pushes out only its like.
func (g *Groups) makeRoom() {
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
func (g *Groups) ByKind() (lists [][]*Group) {
	for _, groups := range g.byKind {
		lists = append(lists, slices.Clone(groups))
	}
	return lists
}

// All returns the groups themselves, the newest first. They are valid until the next Add.
func (g *Groups) All() []*Group {
	all := slices.Concat(g.ByKind()...)
	slices.SortFunc(all, func(a, b *Group) int { return cmp.Or(b.Last.Compare(a.Last), cmp.Compare(a.ID, b.ID)) })
	return all
}

// List returns copies of the groups, the newest first, and how many were forgotten.
func (g *Groups) List() (list []Group, forgotten int) {
	list = make([]Group, 0, g.all)
	for _, group := range g.All() {
		c := *group
		c.Workers, c.Runs = slices.Clone(c.Workers), slices.Clone(c.Runs)
		list = append(list, c)
	}
	return list, g.forgotten
}
