package collector

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestOwnRecordsAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/records.md")
	if err != nil {
		t.Fatal(err)
	}
	for pattern, before := range map[string]string{
		"*.go":                                 `(?:notes\.record|ownBody)\(record\.\w+, `,
		"../../internal/input/source/*.go":     `\.(?:Report|Note)\(`,
		"../../internal/store/logdir/event.go": `EventKind = `,
		"../../internal/format/wire/own.go":    `= `,
	} {
		files, _ := filepath.Glob(pattern)
		message, found := regexp.MustCompile(before+`"([^"]+)"`), 0
		for _, file := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
			code, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range message.FindAllStringSubmatch(string(code), -1) {
				if found++; !strings.Contains(string(page), "`"+m[1]+"`") {
					t.Errorf("%s: %q is not in records.md", file, m[1])
				}
			}
		}
		if found == 0 {
			t.Errorf("no message found in %s", pattern)
		}
	}
}
