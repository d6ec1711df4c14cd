package reader

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestUnrecognizedLogFilesAreReported(t *testing.T) {
	other := line("w2", 31, record.Info, "row loaded")
	for _, tt := range []struct {
		name, text string
		reported   bool
	}{
		{"app.jsonl.gz", other, true},
		{"app.1.jsonl", other, true}, // logrotate's "extension"
		{"app-20261225.jsonl.gz", other, true},
		{"app-2026-12-25T10-00-00.000.jsonl", other, true},
		{"app.jsonl.1.zip", other, true},
		{"app.jsonl.old", other, true},
		{"app.jsonl.old", line("w1", 21, record.Info, "row loaded"), false}, // a copy
		{"app.1.jsonl", "", false},
		{"app.jsonl.000003.gz.tmp", other, false},
		{"app.jsonl.damaged-1", other, false},
		{"app-errors.jsonl", other, false},
		{"app.log.1", other, false},
	} {
		dir := filepath.Dir(writeLog(t))
		path := filepath.Join(dir, tt.name)
		testutil.WriteFile(t, path, tt.text)
		log, err := Open(dir)
		testutil.Must(t, err)
		if notes := strings.Join(log.Caveats(), "\n"); strings.HasPrefix(notes, path+" is not read") != tt.reported || !tt.reported && notes != "" {
			t.Errorf("%s: %q", tt.name, notes)
		}
		if !tt.reported {
			continue
		}
		if log, err = Open(dir, path); err != nil {
			t.Fatal(err)
		}
		var got []int
		if err := log.Read(t.Context(), Request{}, collectNumbers(&got)); err != nil || !slices.Equal(got, upTo(1, 31)) || log.Caveats() != nil {
			t.Errorf("with %s added: %v, %v, %q", tt.name, got, err, log.Caveats())
		}
	}
}

func TestBackupsOfOtherProgramsGetAPatternThatReadsThem(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the patterns are for a Unix shell")
	}
	for _, backups := range [][]string{
		{"shop-2026-03-10T08-58-00.000.log.gz", "shop-2026-03-10T08-59-00.000.log"},    // lumberjack
		{"shop.2026-03-10_08-58-00_000123.log", "shop.2026-03-10_08-59-00_000123.log"}, // loguru
		{"shop.2026-03-10_08-59-00_000123.log.zip"},
		{"shop__2026-03-10_00-00-00.log"},
		{"shop-2026-03-10T08-58-00.000-size.log", "shop-2026-03-10T08-59-00.000-time.log.gz"},
		{"shop.1.log", "shop.log.old"},
	} {
		dir := filepath.Join(t.TempDir(), "Ann's logs")
		testutil.Must(t, os.Mkdir(dir, 0o700))
		write := func(names ...string) {
			for _, name := range names {
				text := []byte("2026-03-10 10:00:00 ERROR in " + name + "\n")
				if strings.HasSuffix(name, ".gz") {
					text = compressed("gzip", text)
				}
				testutil.WriteFile(t, filepath.Join(dir, name), string(text))
			}
		}
		write("shop.log", "shop.log.1", "shopping.log", "shop-errors.log")
		log := open(t, filepath.Join(dir, "shop.log"))
		if notes := log.Caveats(); notes != nil {
			t.Errorf("got the notes %q without unread backups, want none", notes)
		}
		write(backups...)
		note := strings.Join(log.Caveats(), "\n")
		first := filepath.Join(dir, backups[0])
		_, patterns, ok := strings.Cut(note, "pass the arguments ")
		if !ok || !strings.HasPrefix(note, first) {
			t.Fatalf("got the note %q, want %s and patterns", note, first)
		}
		if strings.Contains(note, "unpack the .zip files") {
			testutil.Must(t, os.Rename(first, strings.TrimSuffix(first, ".zip")))
		}
		paths, err := exec.Command("sh", "-c", `printf '%s\n' `+patterns).Output()
		testutil.Must(t, err)
		log = open(t, strings.Split(strings.TrimSpace(string(paths)), "\n")...)
		if got, want := contents(t, log), len(backups)+2; len(got) != want || log.Caveats() != nil {
			t.Errorf("%s: got %q and the notes %q, want %d records and no note", patterns, got, log.Caveats(), want)
		}
	}
}
