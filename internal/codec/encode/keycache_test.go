package encode

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

// A reused Line encodes a record exactly as a new one does, whatever keys came before.
func TestKeyCacheDoesNotAffectOutput(t *testing.T) {
	keys := []string{"rows", "table", "took", "rows", "error", "msg", "fields.msg", "a\"b", "", "rows#2", "χ", "group"}
	random := rand.New(rand.NewPCG(12, 5))
	prefixes := []*FieldPrefix{
		nil,
		NewFieldPrefix(nil, func(l *Line) { l.Int("rows", 1) }),
		NewFieldPrefix(nil, func(l *Line) { l.Int("table", 1); l.OpenGroup("in") }),
		NewFieldPrefix(nil, func(l *Line) { l.Str("error", "first") }),
	}
	// A program has few call sites, each with fixed keys, and some run repeatedly.
	type step struct {
		key  string
		open int // groups to open before the field; -1 closes one
	}
	sites := make([][]step, 40)
	for i := range sites {
		for range random.IntN(len(keyCache{}.texts) + 3) {
			s := step{key: keys[random.IntN(len(keys))]}
			switch random.IntN(8) {
			case 0:
				s.open = 1
			case 1, 2:
				s.open = -1
			case 3:
				s.key = fmt.Sprint("k", random.IntN(40))
			}
			sites[i] = append(sites[i], s)
		}
	}
	now := time.Unix(1_700_000_000, 0)
	encode := func(l *Line, site []step, p *FieldPrefix) string {
		l.Start(now, record.Info, "etl", "message")
		l.AddPrefix(p)
		for i, s := range site {
			switch {
			case s.open > 0:
				l.OpenGroup(s.key)
				for n := range i % 3 * indexThreshold { // enough keys to build the index
					l.Int(fmt.Sprint("n", n), 1)
				}
				if i%2 == 0 {
					l.CloseGroup() // an empty group is omitted
				}
			case s.open < 0:
				l.CloseGroup()
			}
			l.Int(s.key, int64(i))
		}
		return string(l.Finish(256 << 10))
	}
	used := &Line{}
	for i := range 20_000 {
		site, p := sites[random.IntN(len(sites))], prefixes[random.IntN(len(prefixes))]
		if random.IntN(2) == 0 {
			site, p = sites[i/50%len(sites)], prefixes[i/200%len(prefixes)] // also repeat a site many times in a row
		}
		if got, want := encode(used, site, p), encode(&Line{}, site, p); got != want {
			t.Fatalf("record %d:\n got %s\nwant %s", i, got, want)
		}
	}
}

// A key that was free after one prefix may be taken after another.
func TestKeyCacheResetsOnNewPrefix(t *testing.T) {
	with := func(key string) *FieldPrefix { return NewFieldPrefix(nil, func(l *Line) { l.Int(key, 0) }) }
	a, b := with("a"), with("b")
	want := map[*FieldPrefix]string{nil: `"m","b":1`, a: `"a":0,"b":1`, b: `"b":0,"b#2":1`}
	l := GetLine()
	defer l.Free()
	for _, p := range []*FieldPrefix{a, a, b, nil, nil, b, a} {
		l.Start(time.Now(), record.Info, "", "m")
		l.AddPrefix(p)
		l.Int("b", 1)
		if got := string(l.Finish(1 << 20)); !strings.HasSuffix(got, want[p]) {
			t.Errorf("%s does not end in %s", got, want[p])
		}
	}
}
