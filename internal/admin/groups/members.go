package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

var errFound = errors.New("the group is found")

// OfGroup narrows a request to the records of the group with an ID.
//
// Which words of a message vary, and so a group's ID, can depend on the records that are read. The group is looked for among those
// that the request selects, and then in the whole log.
func OfGroup(ctx context.Context, log *reader.Log, req reader.Request, id string) (reader.Request, error) {
	req.Filter.Level = cmp.Or(req.Filter.Level, record.Warn)
	selected, whole := reader.Request{Filter: req.Filter, Job: req.Job, Progress: req.Progress}, reader.Request{Progress: req.Progress}
	whole.Filter.Level = min(req.Filter.Level, record.Warn)
	for _, among := range []reader.Request{selected, whole} {
		groups := NewSet(among.Filter.Level)
		var found *Group
		err := log.Read(ctx, among, func(f reader.Found) error {
			found = groups.Add(f.Line)
			if found != nil && found.ID == id {
				return errFound
			}
			return nil
		})
		if errors.Is(err, errFound) {
			req.Filter.Test = memberOf(found)
			return req, nil
		} else if err != nil {
			return req, err
		}
	}
	return req, NoGroup(id)
}

// NoGroup is the error for an ID that no group has.
func NoGroup(id string) error {
	return fmt.Errorf(program.Hint(`no group %s among these records; "logbraid errors" lists them, and --dir names a log directory`), text.Printable(id))
}

// memberOf returns a test for the records of a group, for concurrent use.
func memberOf(group *Group) func(line []byte) bool {
	var mu sync.Mutex
	g := NewSet(record.Trace)
	want, answers := group.kind(), map[saying]bool{}
	return func(line []byte) bool {
		mu.Lock()
		defer mu.Unlock()
		e, ok := g.read(line)
		if !ok {
			return false
		}
		member, known := answers[e.saying]
		if !known {
			if len(answers) >= maxKnown {
				clear(answers)
			}
			own := e.group()
			member = own.kind() == want && (group.byStack() || fits(group.words, own.words))
			answers[e.saying] = member
		}
		return member
	}
}
