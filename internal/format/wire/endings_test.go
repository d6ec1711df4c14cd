package wire

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestOutcomesAreTheDocumentedEndings(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/records.md")
	if err != nil {
		t.Fatal(err)
	}
	var documented []string
	ending := regexp.MustCompile("`((?:worker|command|child process)[ '][^`]+)`")
	for line := range strings.Lines(string(page)) {
		if cells := strings.Split(line, "|"); len(cells) > 2 {
			for _, m := range ending.FindAllStringSubmatch(cells[1], -1) {
				documented = append(documented, m[1])
			}
		}
	}
	documented = slices.DeleteFunc(documented, func(msg string) bool { return msg == MsgVanished }) // not an ending: the worker may still be running
	slices.Sort(documented)
	if known := slices.Sorted(maps.Keys(Outcomes)); !slices.Equal(known, documented) {
		t.Errorf("Outcomes has %q\nrecords.md has %q", known, documented)
	}
}

func TestChildMessage(t *testing.T) {
	for _, msg := range []string{MsgWorkerKilled, MsgWorkerFailed, MsgWorkerSignalled} {
		if child := ChildMessage(msg); !Outcomes[child].Child {
			t.Errorf("%q is not the ending of a child", child)
		}
	}
}
