//go:build integration && unix

package setups

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// The program's handlers write what they write in the twin, each enabled call is in the log once, and no masked secret is stored.
func TestProgramIsAsItsTwin(t *testing.T) {
	python, hasFlask := findPython(t)
	for i, p := range sample(t) {
		if !hasFlask {
			p["flask"] = ""
		}
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			t.Parallel()
			t.Logf("%q", p)
			twin, got := run(t, python, p, "twin"), run(t, python, p, "module")
			if p.missesItsHandlers() {
				return
			}
			compareOutputs(t, twin, got)
			if strings.Contains(p["form"], "handlers") {
				p.compareCalls(t, "handlers=", twin.enabled, calls(got.outputs["given"]), mayHaveMore)
			}
			switch {
			case p.printsToTheLog():
				p.compareCalls(t, "the log", twin.enabled, slices.Compact(slices.Sorted(slices.Values(got.logged))), mayHaveMore)
			case p["wrapped"] != "" || strings.Contains(p["form"], "dir"):
				p.compareCalls(t, "the log", twin.enabled, got.logged, exactly)
				if twin.masked && strings.Contains(got.stored, secret) {
					t.Errorf("the log has a masked secret:\n%s", got.stored)
				}
			}
		})
	}
}

// The rule leaves two kinds of program worse off, and only these. docs/reference/python.md has the remedy for each.

// missesItsHandlers reports whether the program adds its handlers only "if not root.handlers", without root_handler=False.
func (p program) missesItsHandlers() bool { return p["when"] == "if empty" && p["handlers"] != "" }

// printsToTheLog reports whether a wrapper logs the lines of a console that has no stream, as it logs any print.
func (p program) printsToTheLog() bool {
	return p["wrapped"] != "" && strings.Contains(p["handlers"], "tqdm")
}

func compareOutputs(t *testing.T, twin, got outcome) {
	names := maps.Clone(twin.outputs)
	maps.Copy(names, got.outputs)
	delete(names, "given") // the twin has no handlers=
	for name := range names {
		have, want := got.outputs[name], twin.outputs[name]
		twinHides := twin.masked && slices.ContainsFunc(want, isSecretCall) && !slices.ContainsFunc(want, hasSecret)
		if twinHides && slices.ContainsFunc(have, hasSecret) {
			t.Errorf("%s shows a masked secret: %q", name, have)
		}
		if name == ownConsole || name == lastResort { // these have another format, and may be masked better than the twin's
			have = slices.DeleteFunc(calls(have), isSecretCall)
			want = slices.DeleteFunc(calls(want), isSecretCall)
		}
		if !slices.Equal(have, want) {
			t.Errorf("%s: got %q, want %q", name, have, want)
		}
	}
}

type strictness int

const (
	exactly strictness = iota
	mayHaveMore
)

// compareCalls checks that a place has each enabled call once.
func (p program) compareCalls(t *testing.T, place string, enabled, got []string, s strictness) {
	counts := map[string]int{}
	for _, call := range got {
		counts[call]++
	}
	for _, call := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(enabled, got)))) {
		switch isEnabled := slices.Contains(enabled, call); {
		case p["filter"] == "drop all" && isSecretCall(call):
		case counts[call] > 1 || isEnabled && counts[call] == 0:
			t.Errorf("%s has %s %d times, want once", place, call, counts[call])
		case !isEnabled && s == exactly:
			t.Errorf("%s has %s, which the program's levels leave out", place, call)
		}
	}
}

func calls(lines []string) []string { return callName.FindAllString(strings.Join(lines, "\n"), -1) }

func isSecretCall(line string) bool { return strings.Contains(line, ".secret") }

func hasSecret(line string) bool { return strings.Contains(line, secret) }
