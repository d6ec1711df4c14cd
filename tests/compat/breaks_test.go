//go:build unix

package compat

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

const breaksFile = "testdata/breaks.txt"

// A heading in breaksFile begins with one of these. The lines after it are the patterns of its breaks.
const (
	stepPrefix     = "step: "     // before the words of an upgrade step
	internalPrefix = "internal: " // before the reason why no program notices
)

func isHeading(line string) bool {
	return strings.HasPrefix(line, stepPrefix) || strings.HasPrefix(line, internalPrefix)
}

var position = regexp.MustCompile(`\[\d+\]`)

// breakName is a break as breaksFile names it: without values and positions, which differ from run to run.
func breakName(fact string) string {
	name, _, _ := strings.Cut(fact, " = ")
	return position.ReplaceAllString(name, "[]")
}

func isDeliberate(name string) bool {
	return slices.ContainsFunc(readList(breaksFile), func(line string) bool {
		return !isHeading(line) && regexp.MustCompile(line).MatchString(name)
	})
}

// report fails for each break that breaksFile does not list.
func report(t *testing.T, breaks []string) {
	t.Helper()
	reported := map[string]bool{}
	for _, b := range breaks {
		name := breakName(b)
		if !reported[name] && !isDeliberate(name) {
			t.Errorf("broken: %s", b)
		}
		reported[name] = true
	}
}

func TestEachDeliberateBreakHasUpgradeStep(t *testing.T) {
	numbers, _ := releases(t)
	heading := "\n## From " + numbers[len(numbers)-1] + "\n"
	_, steps, found := strings.Cut(tree{src: "../.."}.page("reference/upgrading.md"), heading)
	if !found {
		t.Fatalf("upgrading.md has no section %q", heading)
	}
	steps, _, _ = strings.Cut(steps, "\n## ")
	for i, line := range readList(breaksFile) {
		step, isStep := strings.CutPrefix(line, stepPrefix)
		switch {
		case isStep && !strings.Contains(steps, step):
			t.Errorf("upgrading.md has no step %q in the section %q", step, heading)
		case i == 0 && !isHeading(line):
			t.Errorf("the break %q has no step before it", line)
		}
	}
}
