package layout

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestListLeavesOutOnlyCopiesThatAddNothing(t *testing.T) {
	records := func(seqs ...int) (text string) {
		for _, seq := range seqs {
			text += fmt.Sprintf(`{"msg":"%s","app":"x","worker":"w","run":"r","seq":%d}`+"\n", strings.Repeat("m", 300), seq)
		}
		return text
	}
	packed := func(text string) string { return string(testutil.Gzip(text)) }
	long := records(1) + strings.Repeat(records(2), 1000)
	unreadable := []byte(packed(long)) // only decompressing all of it shows that
	copy(unreadable[len(unreadable)-20:], "\xff\xff\xff\xff\xff\xff")
	type files = map[string]string
	for name, c := range map[string]struct{ listed, leftOut files }{
		"of the active file":  {files{"a": records(1, 2)}, files{"a.2026-01-01": records(1), "a.2026-01-02": records(1, 2)}},
		"of a rotated file":   {files{"a.000001.gz": packed(records(1, 2)), "a": records(3)}, files{"a-20260101": records(1)}},
		"of logrotate's file": {files{"a.1": records(1, 2), "a": records(3)}, files{"a-20260101": records(1)}},
		"compressed":          {files{"a": records(1, 2)}, files{"a.2026-01-01.gz": packed(records(1))}},
		"each day, compressed": {
			files{"a-20260102.gz": packed(records(1, 2, 3)), "a": records(1)},
			files{"a-20260101.gz": packed(records(1)), "a-20260103.gz": packed(records(1, 2))},
		},
		"unfinished archive":  {files{"a": records(1, 2), "a-20260101.gz": packed(records(1, 2))[:len(packed(records(1, 2)))-4]}, nil},
		"of a deleted file":   {files{"a.2026-01-02": records(1, 2)}, files{"a.2026-01-01": records(1)}},
		"longer than the log": {files{"a": records(1), "a.2026-01-01": records(1, 2)}, nil},
		"lost, and regrown":   {files{"a": records(1, 3, 4), "a.2026-01-01": records(1, 2)}, nil},
		"lost, compressed":    {files{"a": records(1, 3, 4), "a.2026-01-01.gz": packed(records(1, 2))}, nil},
		"longer, compressed":  {files{"a": records(1), "a.2026-01-01.gz": packed(records(1, 2))}, nil},
		"not decompressed":    {files{"a": long + records(3)}, files{"a.2026-01-01.gz": string(unreadable)}},
		"two members":         {files{"a": records(1, 2, 3)}, files{"a.2026-01-01.gz": packed(records(1)) + packed(records(2))}},
		"banner":              {files{"a": "shop 4.2\nthird\n", "a.1": "shop 4.2\n", "a.2": "shop 4.2\nfirst\n"}, nil},
		"no time":             {files{"a": "INFO started\n", "a.1": "INFO started\n", "a-20260101": "INFO started\n"}, nil},
	} {
		dir := t.TempDir()
		for _, set := range []files{c.listed, c.leftOut} {
			for file, text := range set {
				testutil.WriteFile(t, filepath.Join(dir, file), text)
			}
		}
		for _, list := range []func(string) ([]File, error){List, ListingCache{}.List} {
			all := testutil.Value(list(filepath.Join(dir, "a")))
			CloseFiles(all)
			var got []string
			for _, f := range all {
				got = append(got, filepath.Base(f.Path))
			}
			slices.Sort(got)
			if want := slices.Sorted(maps.Keys(c.listed)); !slices.Equal(got, want) {
				t.Errorf("%s: got %v, want %v", name, got, want)
			}
		}
	}
}

// A log that logrotate managed before logbraid keeps those files for years. Opening a file allocates, so allocations show the cost.
func TestAnotherProgramsFileCausesNoSearchForCopies(t *testing.T) {
	const rotated = 50
	path := filepath.Join(t.TempDir(), "a")
	testutil.WriteFile(t, path+".1", "shop 4.2\n")
	for gen := range uint64(rotated) {
		testutil.WriteFile(t, RotatedName(path, gen+1), "line\n")
	}
	files := testutil.Value(ListRotated(path))
	if got := testing.AllocsPerRun(1, func() { withoutCopies(files) }); got >= 2*rotated {
		t.Errorf("got %.0f allocations, want too few to open %d files", got, rotated)
	}
}
