package overview

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"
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

	all       int
	forgotten int
}

// A kind is what all groups share that could become one.
type kind struct {
	app, logger, errorType string
	level                  record.Level
	words                  int
}

type saying struct {
	kind
	text string
}

func (g *Group) kind() kind { return kind{g.App, g.Logger, g.Type, g.Level, len(g.words)} }

// NewGroups returns Groups of the records at a level and above.
func NewGroups(level record.Level) *Groups {
	return &Groups{level: level, byKind: map[kind][]*Group{}, known: map[saying]*Group{}}
}

// WentWrong returns the groups of a log directory from a time on, the newest first.
func WentWrong(ctx context.Context, dir string, since time.Time) ([]Group, error) {
	path, err := reader.Find(dir)
	if err != nil {
		return nil, nil // without a JSON log there is nothing to read
	}
	groups := NewGroups(record.Warn)
	q := reader.Query{Since: since, Filter: record.Filter{Level: record.Warn}}
	err = reader.Read(ctx, path, q, func(f reader.Found) error { groups.Add(f.Line); return nil })
	list, _ := groups.List()
	return list, err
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
	words := wordsOf(&r)
	s := saying{kind{r.App, text.Clip(r.Logger, maxText), text.Clip(errorType(&r), maxText), r.Level, len(words)}, strings.Join(words, " ")}
	found := g.known[s]
	if found == nil || found.gone {
		if len(g.known) >= 10*maxGroups {
			clear(g.known)
		}
		found = g.find(s.kind, words)
		g.known[s] = found
	}
	found.add(&r)
	return found
}

// find returns the group of a text that was not seen before.
func (g *Groups) find(k kind, words []string) *Group {
	variants := make([][]*Group, len(words)) // that differ in this word alone
	for _, other := range g.byKind[k] {
		switch at, n := difference(other.words, words); n {
		case 0:
			return other
		case 1:
			variants[at] = append(variants[at], other)
		}
	}
	group := &Group{App: k.app, Logger: k.logger, Level: k.level, Type: k.errorType}
	if at := slices.IndexFunc(variants, func(same []*Group) bool { return len(same) >= maxVariants-1 }); at >= 0 && len(words) > 2 {
		for _, other := range variants[at] {
			for i, word := range other.words {
				if word != words[i] {
					words[i] = anyWord
				}
			}
		}
		group.Told = true
		for _, other := range slices.Clone(g.byKind[k]) {
			if _, n := difference(words, other.words); n == 0 {
				group.join(other)
				group.Told = group.Told && other.Told
				g.forget(other)
			}
		}
	}
	group.Text = strings.Join(words, " ")
	h := fnv.New32a()
	fmt.Fprint(h, k, group.Text)
	group.ID = fmt.Sprintf("%06x", h.Sum32()>>8)
	g.Put(group)
	return group
}

// Put adds a group, such as one of an earlier reading.
func (g *Groups) Put(group *Group) {
	if g.all >= maxGroups {
		g.makeRoom()
	}
	group.words = strings.Split(group.Text, " ")
	g.byKind[group.kind()] = append(g.byKind[group.kind()], group)
	g.all++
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
