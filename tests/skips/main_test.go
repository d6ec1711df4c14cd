package main

import (
	"io"
	"strings"
	"testing"
)

const (
	passed = `{"Action":"pass","Package":"github.com/logbraid/logbraid/a","Test":"TestOther"}
{"Action":"skip","Package":"github.com/logbraid/logbraid/notests"}
`
	skipped = `{"Action":"output","Package":"github.com/logbraid/logbraid/a","Test":"TestDisk/full","Output":"=== RUN   TestDisk/full\n"}
{"Action":"output","Package":"github.com/logbraid/logbraid/a","Test":"TestDisk/full","Output":"    a_test.go:9: needs btrfs\n"}
{"Action":"skip","Package":"github.com/logbraid/logbraid/a","Test":"TestDisk/full"}
`
	diskRule = "race tests | ^a TestDisk | btrfs | run by hand"
)

func TestListedSkipIsCounted(t *testing.T) {
	var out strings.Builder
	err := check(&out, strings.NewReader(passed+skipped), "# a comment\n\n"+diskRule, "tests")
	if want := "1 skipped: run by hand\n"; err != nil || out.String() != want {
		t.Errorf("got %q, %v; want %q", &out, err, want)
	}
}

func TestCheckFails(t *testing.T) {
	const unlisted = "a TestDisk/full: a_test.go:9: needs btrfs"
	for name, c := range map[string]struct{ events, list, want string }{
		"empty list":      {passed + skipped, "", unlisted},
		"another step":    {passed + skipped, "race | TestDisk | btrfs | run by hand", unlisted},
		"another test":    {passed + skipped, "tests | TestOther | btrfs | run by hand", unlisted},
		"another message": {passed + skipped, "tests | TestDisk | needs root | run by hand", unlisted},
		"only skips":      {skipped, diskRule, "no test has run"},
		"no events":       {"", diskRule, "no test has run"},
		"cut events":      {passed + skipped[:30], diskRule, "read test events"},
		"no reason":       {passed, "tests | TestDisk | btrfs | ", "REASON"},
		"bad pattern":     {passed, "tests | ( | btrfs | run by hand", "missing closing"},
	} {
		err := check(io.Discard, strings.NewReader(c.events), c.list, "tests")
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want an error with %q", name, err, c.want)
		}
	}
}

func TestAllowedListParses(t *testing.T) {
	if rules, err := parseRules(allowed); err != nil || len(rules) == 0 {
		t.Errorf("got %d rules, %v; want some", len(rules), err)
	}
}
