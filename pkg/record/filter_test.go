package record_test

import (
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

func TestMatchLogger(t *testing.T) {
	for _, c := range []struct {
		patterns []string
		pass     []string
		not      []string
	}{
		{nil, []string{"", "a", "a.b"}, nil},
		{[]string{"trades"}, []string{"trades", "trades.fx", "trades.fx.eu"}, []string{"", "tradesman", "a.trades", "Trades"}},
		{[]string{"trades.*"}, []string{"trades.fx", "trades.fx.eu", "trades."}, []string{"trades", "tradesman.x"}},
		{[]string{"*"}, []string{"", "a", "a.b"}, nil},
		{[]string{"*.sql"}, []string{"etl.sql", "etl.sql.slow"}, []string{"sql", "etl.load.sql"}},
		{[]string{"**.sql"}, []string{"sql", "etl.sql", "etl.load.sql.slow"}, []string{"mysql", "etl.nosql"}},
		{[]string{"etl.**"}, []string{"etl", "etl.x.y"}, []string{"etlx"}},
		{[]string{"etl.lo*"}, []string{"etl.load", "etl.lo", "etl.loss.x"}, []string{"etl.l"}},
		{[]string{"gr??e"}, []string{"größe", "grace"}, []string{"gröe"}},
		{[]string{"*??x*"}, []string{"日本x"}, []string{"日xy"}},
		{[]string{"w?rk"}, []string{"work", "wark.x"}, []string{"wrk", "w.rk"}},
		{[]string{"orders", "trades"}, []string{"orders", "trades.x"}, []string{"other"}},
		{[]string{"!noise"}, []string{"", "etl"}, []string{"noise", "noise.x"}},
		{[]string{"etl", "!etl.debug"}, []string{"etl", "etl.load"}, []string{"etl.debug", "etl.debug.x", "x"}},
	} {
		f := record.Filter{Loggers: c.patterns}
		for _, name := range c.pass {
			if !f.MatchLogger(name) {
				t.Errorf("%v does not let %q pass", c.patterns, name)
			}
		}
		for _, name := range c.not {
			if f.MatchLogger(name) {
				t.Errorf("%v lets %q pass", c.patterns, name)
			}
		}
	}
}

func TestMatchIdentity(t *testing.T) {
	f := record.Filter{Apps: []string{"etl*"}, Workers: []string{"w*", "!w3"}}
	for _, c := range []struct {
		app, worker string
		want        bool
	}{
		{"etl", "w1", true}, {"etl.load", "w", true}, {"etl", "w3", false}, {"sim", "w1", false}, {"etl", "x", false},
	} {
		if got := f.MatchIdentity(c.app, c.worker); got != c.want {
			t.Errorf("%s/%s: %t", c.app, c.worker, got)
		}
	}
}

// A worker chooses the name, so no name may make matching slow.
func TestGlobIsNotExponential(t *testing.T) {
	pattern, name := "", ""
	for range 50 {
		pattern += "a*"
	}
	for range 5000 {
		name += "a"
	}
	f := record.Filter{Workers: []string{pattern + "b"}}
	if f.MatchIdentity("etl", name) {
		t.Error("matches")
	}
}

// A pattern that a program built itself may be empty. That must not cause a panic.
func TestEmptyPatternMatchesEmptyName(t *testing.T) {
	f := record.Filter{Loggers: []string{""}, Apps: []string{""}, Workers: []string{"!"}}
	if !f.MatchLogger("") || f.MatchIdentity("etl", "w1") || !f.MatchIdentity("", "w1") {
		t.Error("an empty pattern is not the empty name's")
	}
}
