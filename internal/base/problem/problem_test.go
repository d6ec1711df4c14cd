package problem

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestProblemErrorText(t *testing.T) {
	for _, tt := range []struct {
		p    Problem
		want string
	}{
		{Problem{Setting: "--buffer", Value: "16 megs", Reason: "not a size", Example: "16MiB"}, `--buffer="16 megs": not a size (example: 16MiB)`},
		{Problem{Setting: "LOGBRAID_NATS_TOKEN", Reason: "empty"}, `LOGBRAID_NATS_TOKEN: empty`},
		{Problem{Setting: "X", Value: "a\x1b[2J\nb", Reason: "no"}, `X="a\x1b[2J\nb": no`},
		{Problem{Reason: "alone"}, `alone`},
	} {
		if got := tt.p.Error(); got != tt.want {
			t.Errorf("got  %s\nwant %s", got, tt.want)
		}
	}
	long := Problem{Setting: "X", Value: strings.Repeat("é", 1000), Reason: "no"}.Error()
	if len(long) > 2*maxValueLen || !strings.HasSuffix(long, `...": no`) || strings.Contains(long, `\x`) {
		t.Errorf("a long value is shown as %s", long)
	}
}

func TestShortenedValueKeepsFileName(t *testing.T) {
	dirs, text := strings.Repeat("/dé", 100), strings.Repeat("x", 200)
	for _, tt := range []struct{ value, start, end string }{
		{dirs + "/app.log", "/dé/dé", "/dé/app.log"},
		{"json://" + dirs + "/b.jsonl?filter=path=/" + text, "json:///dé", "/dé/b.jsonl?..."},
		{`C:` + strings.Repeat(`\d`, 100) + `\app.log`, `C:\\d`, `\\d\\app.log`},
		{"json://b.jsonl?filter=" + text + "/end", "json://b.jsonl?filter=", "x..."},
		{"a pasted/file\n" + text + "\nits key", "a pasted/file", "x..."},
	} {
		got := Problem{Setting: "X", Value: tt.value, Reason: "no"}.Error()
		hasEnds := strings.HasPrefix(got, `X="`+tt.start) && strings.HasSuffix(got, tt.end+`": no`)
		if !hasEnds || len(got) > 2*maxValueLen || strings.Contains(got, `\x`) {
			t.Errorf("got %s, want a short value from %s to %s", got, tt.start, tt.end)
		}
	}
}

func TestListErrorText(t *testing.T) {
	var l List
	if l.Err() != nil {
		t.Error("an empty list is an error")
	}
	l.Add("A", "1", "first", "")
	if got := l.Err().Error(); got != `A="1": first` {
		t.Errorf("one problem: %s", got)
	}
	l.Add("B", "2", "second", "3")
	if got, want := l.Err().Error(), "2 problems with the settings:\n  - A=\"1\": first\n  - B=\"2\": second (example: 3)"; got != want {
		t.Errorf("two problems:\n%s\nwant:\n%s", got, want)
	}
}

func TestFromError(t *testing.T) {
	list := List{{Setting: "A"}, {Setting: "B"}}
	for _, tt := range []struct {
		err  error
		want int
	}{
		{nil, 0},
		{errors.New("other"), 0},
		{list, 2},
		{fmt.Errorf("start: %w", list), 2},
		{errors.Join(errors.New("other"), list), 2},
		{fmt.Errorf("start: %w", Problem{Setting: "A"}), 1},
	} {
		if got := FromError(tt.err); len(got) != tt.want {
			t.Errorf("In(%v) finds %d, want %d", tt.err, len(got), tt.want)
		}
	}
}
