package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

var errFound = errors.New("the group is found")

// NarrowToGroup narrows a request to the records of the group with the given ID.
//
// Which words of a message vary, and therefore a group's ID, can depend on which records are read. NarrowToGroup first searches
// for the group in the records that the request selects, and then in the whole log.
func NarrowToGroup(ctx context.Context, log *reader.Log, req reader.Request, id string) (reader.Request, error) {
	req.Filter.Level = cmp.Or(req.Filter.Level, record.Warn)
	selected := reader.Request{
		Selection:   reader.Selection{Filter: req.Filter, Job: req.Job, JobApps: req.JobApps},
		ReadOptions: reader.ReadOptions{Progress: req.Progress},
	}
	unfiltered := reader.Request{ReadOptions: reader.ReadOptions{Progress: req.Progress}}
	unfiltered.Filter.Level = min(req.Filter.Level, record.Warn)
	for _, scope := range []reader.Request{selected, unfiltered} {
		groups := NewSet(scope.Filter.Level)
		groups.SoughtID = id
		var found *Group
		err := log.Read(ctx, scope, func(f reader.Result) error {
			found = groups.Add(f.Line)
			if found != nil && groups.sought != nil {
				return errFound
			}
			return nil
		})
		if errors.Is(err, errFound) {
			req.Filter.CustomMatch = memberPredicate(found)
			return req, nil
		} else if err != nil {
			return req, err
		}
	}
	return req, UnknownIDError(id)
}

func (s *Set) noteIfSought(g *Group) {
	if s.SoughtID != "" && g.computeID() == s.SoughtID {
		s.sought = new(*g)
	}
}

// noteIfNarrowerIsSought takes a candidate and the words of the group that it joins. A read of fewer records may have seen only some
// of those words vary, and has then shown the ID of a group between the two.
func (s *Set) noteIfNarrowerIsSought(candidate *Group, wider []string) {
	if s.SoughtID == "" || s.sought != nil {
		return
	}
	var varying []int
	for i, word := range wider {
		if word != candidate.words[i] && len(varying) < 2*maxVaryingWords { // each one doubles the work
			varying = append(varying, i)
		}
	}
	for subset := 1; subset < 1<<len(varying)-1; subset++ {
		narrower := *candidate
		narrower.words = slices.Clone(candidate.words)
		for bit, i := range varying {
			if subset&(1<<bit) != 0 {
				narrower.words[i] = anyWord
			}
		}
		s.noteIfSought(&narrower)
	}
}

// Sought returns the groups with SoughtID, newest first, or else those that have its records. An alert may name a group before
// further records show that one of its words varies, which changes the ID. Several results are rare.
func (s *Set) Sought() []*Group {
	if s.sought == nil {
		return nil
	}
	if same := slices.DeleteFunc(s.All(), func(g *Group) bool { return g.ID != s.SoughtID }); len(same) > 0 {
		return same
	}
	return s.matchingGroups(s.sought)
}

// Include adds a group that another Set has saved, whose records the log may no longer have. It adds no counts, and does not
// turn a group of warnings into one of errors.
func (s *Set) Include(saved Group) {
	saved.words = normalize(saved.Text)
	saved.Messages = nil
	if found := s.findOrAdd(&saved); found.IsError() || !saved.IsError() {
		for _, level := range saved.Levels() {
			found.AddLevel(level)
		}
	}
}

// UnknownIDError returns the error for an unknown group ID.
func UnknownIDError(id string) error {
	return fmt.Errorf(
		program.RewriteCommands(`no group %s among these records; "logbraid errors" lists them, and --dir names a log directory`),
		text.Printable(id))
}

// memberPredicate returns a predicate that reports whether a line belongs to group. It is safe for concurrent use.
func memberPredicate(group *Group) func(line []byte) bool {
	var mu sync.Mutex
	set := NewSet(record.Trace)
	want, memberCache := group.kind(), map[signature]bool{}
	return func(line []byte) bool {
		mu.Lock()
		defer mu.Unlock()
		e, ok := set.parse(line)
		if !ok {
			return false
		}
		member, known := memberCache[e.signature]
		if !known {
			if len(memberCache) >= maxSignatures {
				clear(memberCache)
			}
			own := e.newGroup()
			member = own.kind() == want && (group.keyedByStack() || matchesPattern(group.words, own.words))
			memberCache[e.signature] = member
		}
		return member
	}
}
