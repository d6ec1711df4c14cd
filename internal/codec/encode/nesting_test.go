package encode

import (
	"log/slog"
	"strings"
	"testing"
)

// A relative logs all of its links under one key.
type relative struct {
	key   string
	links []*relative
}

func (r *relative) LogValue() slog.Value {
	if len(r.links) == 0 {
		return slog.StringValue("leaf")
	}
	var attrs []slog.Attr
	for _, link := range r.links {
		attrs = append(attrs, slog.Any(r.key, link))
	}
	return slog.GroupValue(attrs...)
}

func TestLogValuersThatContainEachOtherAreCut(t *testing.T) {
	for _, key := range []string{"link", ""} { // a group without a key is inlined
		for children := 1; children <= 3; children++ {
			parent := &relative{key: key}
			for range children {
				parent.links = append(parent.links, &relative{key, []*relative{parent}})
			}
			got := body(t, func(l *Line) {
				l.Attrs([]slog.Attr{slog.Any("family", parent), slog.Any("next", &relative{})})
			})
			if !strings.Contains(got, "!DEPTH") || !strings.HasSuffix(got, `,"next":"leaf"`) {
				t.Errorf("key %q, %d children: want !DEPTH and the next attribute whole, got %s", key, children, got)
			}
		}
	}
}

func TestLogValuersWithinTheLimitAreWhole(t *testing.T) {
	chain := &relative{}
	for range maxValueDepth - 2 {
		chain = &relative{"link", []*relative{chain}}
	}
	root := &relative{"link", []*relative{chain, chain, chain}}
	got := body(t, func(l *Line) { l.Attrs([]slog.Attr{slog.Any("root", root)}) })
	if leaves := strings.Count(got, `"leaf"`); leaves != 3 {
		t.Errorf("got %d leaves, want 3: %s", leaves, got)
	}
}
