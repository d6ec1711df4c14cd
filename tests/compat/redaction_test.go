//go:build unix

package compat

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/canary"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestReleasedRedactionIsKept(t *testing.T) {
	lastRelease(t, func(t *testing.T, old tree) {
		old, now := buildRedactionProgram(t, old), buildRedactionProgram(t, current(t))
		t.Run("hidden secrets", func(t *testing.T) { checkNoCellIsWorse(t, old, now) })
		t.Run("stored bytes", func(t *testing.T) { checkSameRecords(t, old, now) })
	})
}

// buildRedactionProgram returns v with one command: testdata/redaction, built with v's product and today's matrix.
func buildRedactionProgram(t *testing.T, v tree) tree {
	const program = "tests/compat/testdata/redaction"
	root, overlay := testutil.Value(filepath.Abs("../..")), map[string]string{}
	for _, dir := range []string{program, "tests/lib/canary"} {
		released, _ := os.ReadDir(filepath.Join(v.src, dir))
		for _, file := range released {
			overlay[filepath.Join(v.src, dir, file.Name())] = "" // deleted, unless it is replaced below
		}
		for _, file := range testutil.Value(os.ReadDir(filepath.Join(root, dir))) {
			overlay[filepath.Join(v.src, dir, file.Name())] = filepath.Join(root, dir, file.Name())
		}
	}
	v.bin = t.TempDir()
	list := testutil.Value(json.Marshal(map[string]any{"Replace": overlay}))
	path := testutil.WriteFile(t, filepath.Join(v.bin, "overlay.json"), string(list))
	shell(t, v.src, `go build -buildvcs=false -ldflags='-s -w' -overlay "$1" -o "$2/" "./$3"`, path, v.bin, program)
	return v
}

// checkNoCellIsWorse fails for each secret that the release hides and today's code shows. There are no exceptions.
func checkNoCellIsWorse(t *testing.T, old, now tree) {
	for rule := range canary.Rules() {
		var before *canary.Sightings
		for _, fields := range []canary.Fields{canary.AttrOnly, canary.BothFields} {
			setup := canary.Setup{Host: canary.Master, Rule: rule, Fields: fields}
			if fields == canary.AttrOnly || old.name != "0.11.0" { // which has only ReplaceAttr
				before = canary.Observe(t, old.command("redaction"), setup)
			}
			after := canary.Observe(t, now.command("redaction"), setup)
			var worse []string
			for _, c := range setup.Cells() {
				if len(before.Of(c)) == 0 && len(after.Of(c)) > 0 {
					worse = append(worse, fmt.Sprint(c, " in ", after.Of(c)))
				}
			}
			canary.Report(t, fmt.Sprintf("of %s are shown, and %s hides them", setup, old.name), worse)
		}
	}
}

// checkSameRecords compares the records of a program that sets only ReplaceAttr, byte for byte.
func checkSameRecords(t *testing.T, old, now tree) {
	before, after := redactedRecords(t, old, "redaction"), redactedRecords(t, now, "redaction")
	withIdentity := redactedRecords(t, now, "redaction -identity")
	var changed, changedByIdentity []string
	corrections := map[string]int{}
	for call, got := range after {
		if withIdentity[call] != got {
			changedByIdentity = append(changedByIdentity, call.difference(withIdentity[call], got))
		}
		if got == before[call] {
			continue
		}
		if name := call.correction(old.name, before[call], got); name != "" {
			corrections[name]++
		} else {
			changed = append(changed, call.difference(got, before[call]))
		}
	}
	t.Logf("%d records; corrected: %v", len(after), corrections)
	slices.Sort(changed)
	slices.Sort(changedByIdentity)
	canary.Report(t, "differ from "+old.name, changed)
	canary.Report(t, "are changed by a ReplaceOriginal that returns its argument", changedByIdentity)
}

// A redactedCall is one log call of testdata/redaction. Its input is quoted.
type redactedCall struct{ rule, input, way string }

func (c redactedCall) difference(got, want string) string {
	return fmt.Sprintf("rule %s, %s through %s:\n got %s\nwant %s", c.rule, c.input, c.way, got, want)
}

// correction names the correction since a release that explains a changed record, or returns "".
func (c redactedCall) correction(release, before, after string) string {
	lost := func(text string) bool { return strings.Contains(before, text) && !strings.Contains(after, text) }
	spoilsPattern := strings.Contains(c.input, "password=Bearer")
	switch {
	case release == "0.19.0" && strings.HasSuffix(c.input, `=Stringer"`) && !strings.Contains(after, "SECRET"):
		return "a credential in a struct with a String method is hidden, also from a rule that hashes it"
	case release == "0.19.0" && strings.HasSuffix(c.input, `=raw JSON"`) && c.way == "logrus":
		return "raw JSON keeps its keys with logrus"
	case release == "0.12.0" && spoilsPattern && showsNoNewWord(before, after):
		return "only what both orders show is logged, and a marker may become (redacted)"
	case release != "0.11.0":
		return ""
	case before == "PANIC" && strings.Contains(after, `"(redacted)"`):
		return "a rule's panic hides the value"
	case spoilsPattern && lost("SECRET"):
		return "masking a pair does not spoil a pattern"
	case c.input == `"shadowed"` && lost("user_id"):
		return "a shadowed field is left out"
	case c.input == `"siblings"` && strings.Contains(before, "{}") && strings.Contains(after, "order_id"):
		return "embedded siblings keep their fields"
	}
	return ""
}

// showsNoNewWord reports whether each word of after, except (redacted), is also in before.
func showsNoNewWord(before, after string) bool {
	const word = `(\w+)`
	known := matches(word, before+" (redacted)")
	return !slices.ContainsFunc(matches(word, after), func(w string) bool { return !slices.Contains(known, w) })
}

func redactedRecords(t *testing.T, v tree, line string) map[redactedCall]string {
	records := map[redactedCall]string{}
	for row := range strings.SplitSeq(strings.TrimSuffix(v.mustRun(t, t.TempDir(), line).stdout, "\n"), "\n") {
		columns := strings.Split(row, "\t")
		if len(columns) != 4 || columns[3] == "" {
			t.Fatalf("%s printed %q, want a rule, an input, a way in and a record", v.name, row)
		}
		records[redactedCall{columns[0], columns[1], columns[2]}] = columns[3]
	}
	return records
}
