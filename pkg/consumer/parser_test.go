package consumer

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"testing"
	"weak"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

const usualLine = `{"time":"2026-11-21T10:00:00.123456789Z","level":"warn","logger":"etl","msg":"again","gain":1.5,` +
	`"db":{"rows":1},"rows":2,"caller":"m.go:1","app":"etl","worker":"w3","run":"4fK9xQ2LmP","seq":4211}`

// mutatedLine returns usualLine with up to two edits: a further field, or any piece in place of some bytes.
func mutatedLine(random *rand.Rand) []byte {
	fields := []string{
		`,"time":"2020-01-01T00:00:00Z"`, `,"level":"nix"`, `,"logger":"b"`, `,"seq":-1`, `,"app":7`, `,"msg":"gain"`,
		`,"error":{"gain":5}`, `,"stack":"a\nb"`, `,"foreign":true`, `,"g\u0061in":3`, `,"gain" :4`, `,"gain": 6`,
		`,"m\u0073g":"é"`, `,"a\"gain":8`, `,"db.rows":9`, `,"list":["gain",":"]`,
	}
	pieces := []string{"", `"`, `\`, `\n`, "{", "}", ",", ".", ":", " ", "0", "9", "x", "\xff", "\x01"}
	line := []byte(usualLine)
	for range random.IntN(3) {
		at := random.IntN(len(line))
		if comma := bytes.IndexByte(line[at:], ','); comma >= 0 && random.IntN(2) == 0 {
			line = slices.Insert(line, at+comma, []byte(fields[random.IntN(len(fields))])...)
		} else {
			line = slices.Replace(line, at, at+random.IntN(2), []byte(pieces[random.IntN(len(pieces))])...)
		}
	}
	return line
}

func TestParserAndGetAgreeWithAFullScan(t *testing.T) {
	random, p := rand.New(rand.NewPCG(1, 2)), newParser()
	var kept, wantKept record.Record
	for range 50_000 {
		line := mutatedLine(random)
		got, gotErr := p.parse(line)
		want, wantErr := record.Parse(line)
		if !reflect.DeepEqual(got, want) || fmt.Sprint(gotErr) != fmt.Sprint(wantErr) {
			t.Fatalf("%s\n got %#v, %v\nwant %#v, %v", line, got, gotErr, want, wantErr)
		}
		if !reflect.DeepEqual(kept, wantKept) {
			t.Fatalf("the previous record changed to %#v, want %#v", kept, wantKept)
		}
		kept, wantKept = got, want
		for _, key := range []string{"gain", "rows", "db.rows", "msg", "seq", "etl", "none", ",", "", `msg":"again","gain`} {
			value, _ := got.Get(key)
			if want := jsonline.Lookup(got.Line, key); !bytes.Equal(value, want) {
				t.Fatalf("%s: Get(%q) = %s, want %s", line, key, value, want)
			}
		}
	}
}

func TestParserDoesNotAllocateForRepeatedStrings(t *testing.T) {
	p, line := newParser(), []byte(usualLine)
	if n := testing.AllocsPerRun(100, func() { _, _ = p.parse(line) }); n != 0 {
		t.Errorf("got %v allocations for a line, want 0", n)
	}
}

func TestKeptRecordDoesNotHoldItsMessage(t *testing.T) {
	s := &sender{t: t, id: record.Identity{App: "etl", Worker: "w", Run: wire.NewRunID()}}
	m := s.message(span(1, 1000)...)
	payload := weak.Make(&m.Data[0])
	q := newQueue(defaultBuffer)
	newTracker("logs", record.Filter{}, false, q.push).process(messageOf(m.Subject, m.Header, m.Data, s.at))
	q.closeWithError(errClosed)
	c := &Consumer{source: queueSource{q}, matcher: newMatcher(Config{FilterExpr: "level>=error"}), parser: newParser()}
	var kept []record.Record
	for rec, err := range c.Records(t.Context()) {
		if err == nil {
			kept = append(kept, rec)
		}
	}
	runtime.GC()
	if payload.Value() != nil {
		t.Error("the message is still in memory, want only copies of its lines")
	}
	for i := range 200 {
		if got, want := append(kept[i].Line, '\n'), s.line(uint64(5*(i+1))); string(got) != string(want) {
			t.Fatalf("got line %s, want %s", got, want)
		}
	}
}
