package groups

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

// groupOfFields returns the group of a single error record.
func groupOfFields(t *testing.T, fields string) *Group {
	t.Helper()
	const head = `{"time":"2026-11-21T12:00:00.000000000Z","level":"error","logger":"etl",`
	line := head + fields + `,"app":"jobs","worker":"w1","run":"RUN0000001","seq":1}`
	g := NewSet(record.Warn).Add([]byte(line))
	if g == nil {
		t.Fatalf("%s is in no group", line)
	}
	if string(g.latestLine) != line {
		t.Errorf("got the example %s, want %s", g.latestLine, line)
	}
	return g
}

func TestColouredErrorIsInThePlainErrorsGroup(t *testing.T) {
	const traceback = `Traceback (most recent call last):\n  File «\"job.py\"», line «3», in «load»\n    «rows[key]»\n«KeyError»: «'price'»`
	plain := strings.NewReplacer("«", "", "»", "")
	coloured := strings.NewReplacer("«", `\u001b[1;31m`, "»", `\u001b[0m\u001b[K`)
	for _, fields := range []string{
		`"msg":"«Upload failed»"`,
		`"msg":"«ERROR» «Upload» failed"`,
		`"msg":"«ERROR» upload failed file=«a»"`,
		`"msg":"failed","error":"«Disk full»"`,
		`"msg":"failed","err":"«status 503»"`,
		`"msg":"failed","error_type":"«Timeout»"`,
		`"msg":"failed","stack":"` + traceback + `"`,
		`"msg":"failed","exc_info":"` + traceback + `"`,
		`"msg":"` + traceback + `"`,
		`"msg":"cannot open «C:\\»"`,
	} {
		got, want := groupOfFields(t, coloured.Replace(fields)), groupOfFields(t, plain.Replace(fields))
		if got.ID != want.ID || got.Description() != want.Description() {
			t.Errorf("%s: got group %s %q, want %s %q", fields, got.ID, got.Description(), want.ID, want.Description())
		}
	}
}

func TestColoursDoNotMergeDifferentErrors(t *testing.T) {
	if n := countGroups("\x1b[31mDownload failed\x1b[0m", "\x1b[31mUpload failed\x1b[0m"); n != 2 {
		t.Errorf("got %d groups, want 2", n)
	}
}

func TestTextThatIsNoColourIsKept(t *testing.T) {
	for _, msg := range []string{`\\u001b[mUpload failed`, `\u001b[HUpload failed`, `[mUpload failed`} {
		if g := groupOfFields(t, `"msg":"`+msg+`"`); g.ID == groupOfFields(t, `"msg":"Upload failed"`).ID {
			t.Errorf("%s is in the group of the message without its prefix", msg)
		}
	}
}
