package jsonline

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

const (
	projectedHead    = `{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":"etl"`
	projectedTrailer = `,"app":"a","worker":"w","run":"R","seq":1}`
)

func noLogger([]byte) bool { return false }

func TestProjectorOmitsOtherFields(t *testing.T) {
	line := []byte(projectedHead + `,"msg":"row","a":{"b":1},"c":2,"d":3` + projectedTrailer)
	p := NewProjector("a.b", "d", "worker")
	if got, want := p.Project(line, noLogger), projectedHead+`,"a":{"b":1},"d":3`+projectedTrailer; string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := p.Project(line, func(logger []byte) bool { return string(logger) == "etl" }); !bytes.Equal(got, line) {
		t.Errorf("got %s, want the whole line", got)
	}
}

// The lines have nested, escaped and duplicate keys, and some are damaged.
func TestProjectionKeepsValuesAndDamage(t *testing.T) {
	names := []string{"a", "ab", "a.b", "a.b.c", "ä", "", "time", "level", "app", "seq", "a_key_of_more_than_sixteen_bytes"}
	keys := append(slices.Clone(names), `\u0061`)
	values := []string{"0", "-1.5", `"x"`, `"\""`, "null", `{"b":7}`, `{"b":{"c":1}}`, `{"b.c":2}`, "{}", "[1]", "01", " 1", `"torn`}
	random := rand.New(rand.NewPCG(1, 2))
	oneOf := func(all []string) string { return all[random.IntN(len(all))] }
	for range 200 {
		wanted := []string{oneOf(names), oneOf(names), oneOf(names)}
		projector, whole, short := NewProjector(wanted...), NewPicker(wanted...), NewPicker(wanted...)
		for range 200 {
			line := []byte(projectedHead)
			for range random.IntN(6) {
				line = fmt.Appendf(line, `,"%s":%s`, oneOf(keys), oneOf(values))
			}
			line = append(line, projectedTrailer...)
			projected := projector.Project(line, noLogger)
			if whole.Pick(line) != short.Pick(projected) || !slices.EqualFunc(whole.Values, short.Values, bytes.Equal) {
				t.Fatalf("for %q, %s becomes %s", wanted, line, projected)
			}
		}
	}
}
