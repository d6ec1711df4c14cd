package parse

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
)

// erasures are the ways in which programs return to an empty line.
var erasures = []string{"\r\x1b[K", "\r\x1b[0K", "\r\x1b[2K", "\x1b[2K\r", "\x1b[2K\x1b[1G", "\x1b[1G\x1b[0K", "\r\x1b[J", "\r        \r"}

func levelsAndMessages(records []record.Record) (all []string) {
	for _, r := range records {
		all = append(all, r.Level.String()+" "+r.Msg)
	}
	return all
}

func checkMessages(t *testing.T, text string, want ...string) {
	t.Helper()
	for _, size := range []int{len(text), 1} {
		if got := levelsAndMessages(parseFile(t, text, noon, size)); !slices.Equal(got, want) {
			t.Errorf("in pieces of %d: got %q, want %q for %q", size, got, want, text)
		}
	}
}

func TestErasedStatusEndsItsRecord(t *testing.T) {
	for _, erase := range erasures {
		checkMessages(t, "\rfile a\rfile b"+erase+"ERROR: disk full\r\n", "info file a\rfile b", "error ERROR: disk full")
		checkMessages(t, "file a"+erase+"file b"+erase+`{"level":"warn","msg":"slow"}`+"\n", "info file a\rfile b", "warn slow")
		checkMessages(t, erase+"ERROR: disk full"+erase+"\n", "error ERROR: disk full")
	}
	checkMessages(t, "copying\rERROR: disk full\x1b[K\n", "info copying", "error ERROR: disk full")
}

func TestPlainTextAfterAnErasureIsNoFurtherRecord(t *testing.T) {
	const bar = "  0%|    | 0/20 [00:00<?, ?it/s]"
	for _, erase := range erasures {
		checkMessages(t, "\r"+bar+erase+"128\r\n", "info "+bar+"\r128")
		checkMessages(t, "$ docker run --name web"+erase+"-1 nginx\r\n", "info $ docker run --name web\r-1 nginx")
	}
}

func TestTimeMarkOfACIRunnerIsKept(t *testing.T) {
	const line = "\x1b_bk;t=1700000000000\acompiling"
	checkMessages(t, line+"\n", "info "+line)
}

func TestSpinnerIsOneRecord(t *testing.T) {
	for _, erase := range erasures {
		text := "\x1b[?25l"
		for _, frame := range strings.Repeat("⠋⠙⠹", 20) {
			text += fmt.Sprintf("%s\x1b[36m%c\x1b[39m building", erase, frame)
		}
		checkMessages(t, text+"\x1b[?25h\n", "info ⠹ building")
		checkMessages(t, text+erase+"ERROR: no compiler\n", "info ⠹ building", "error ERROR: no compiler")
	}
}

func TestErrorAfterAnOverlongStatusIsAnError(t *testing.T) {
	s := newStream(t, 1<<10)
	for i := range 200 {
		s.feed(fmt.Sprint("\r\x1b[Kcopying file ", i))
	}
	s.feed("\r\x1b[KERROR: disk full\n")
	s.pipeline.end()
	if got := levelsAndMessages(s.records); len(got) > 10 || got[len(got)-1] != "error ERROR: disk full" {
		t.Errorf("got %q, want a few parts of the status, and then the error", got)
	}
}

func TestTextAfterAnErasureKeepsItsEnvelope(t *testing.T) {
	records := parseFile(t, "2026-12-22T10:00:02Z stderr F copying\r\x1b[KERROR: disk full\n", noon, 7)
	if stream, _ := records[len(records)-1].Str("stream"); outline(records) != "info error" || stream != "stderr" {
		t.Errorf("got %q from %q, want the status and the error from stderr", levelsAndMessages(records), stream)
	}
}

func TestTerminalCommandsAreRemoved(t *testing.T) {
	checkMessages(t, "\x1b]0;make\asee \x1b]8;;https://example.com\x1b\\the manual\x1b]8;;\x1b\\\x1b[?25h\n", "info see the manual")
	checkMessages(t, "starting\x1b[60G[ OK ]\n", "info starting [ OK ]")
	checkMessages(t, "main.c: \x1b[01m\x1b[Kno such file\x1b[m\x1b[K\n", "info main.c: no such file")
}

func TestFindCommandAgreesWithItsPattern(t *testing.T) {
	pieces := []string{"", "a", "m", "\x1b", "\x1b[", "\x1b[m", "\x1b[1;31m", "\x1b[4:3m", "\x1b[2K", "\x1b(B", "\x0f", `\u000f`, `\n`}
	for _, first := range pieces {
		for _, second := range pieces {
			line := []byte("x" + first + second + "y")
			want := append(commandPattern.FindSubmatchIndex(line), -1, -1)
			if start, end := findCommand(line); start != want[0] || end != want[1] {
				t.Errorf("%q: got %d to %d, want %d to %d", line, start, end, want[0], want[1])
			}
		}
	}
}

func TestMovedCursorLosesNoTextAndIndentsNothing(t *testing.T) {
	checkMessages(t, "\x1b[2;1Hdisk 1: 91%\x1b[3;1Hdisk 2: 40%\x1b[1Edone\n", "info disk 1: 91% disk 2: 40% done")
	checkMessages(t, "starting\n\x1b[24;1H\x1b[8CERROR: disk full\n", "info starting", "error ERROR: disk full")
}

func TestIndentedErrorAfterACommandIsAnError(t *testing.T) {
	for _, command := range []string{"\x1b[2K", "\r\x1b[2K", "\x1b[0m\x1b[?25l", "\x1b[?25h\r\x1b[1A\x1b[2K"} {
		checkMessages(t, "working\n"+command+"          \x1b[31mERROR\x1b[0m    disk full\n", "info working", "error ERROR    disk full")
		checkMessages(t, "ERROR: no cart\n"+command+"    at total (cart.js:9)\n", "error ERROR: no cart")
	}
	checkMessages(t, "results:\n\x1b[31m\x1b[K    ERROR 3\x1b[0m\n", "info results:")
}

func TestEnvelopeDoesNotChangeWhatACommandSeparates(t *testing.T) {
	const cri = "2026-12-22T10:00:02.123456789Z stdout F "
	prefixes := []string{cri, "web-1  | ", "\x1b[36mweb-1  | \x1b[0m", "[rank0]:", cri + "[rank0]:"}
	for _, command := range []string{"\x1b[2K", "\r\x1b[2K", "\x1b[0m\x1b[?25l", "\x1b[?25h\r\x1b[1A\x1b[2K"} {
		for _, lines := range [][2]string{
			{"working", command + "          \x1b[31mERROR\x1b[0m    disk full"},
			{"ERROR: no cart", command + "    at total (cart.js:9)"},
		} {
			want := outline(parseFile(t, lines[0]+"\n"+lines[1]+"\n", noon, 7))
			for _, prefix := range prefixes {
				text := prefix + lines[0] + "\n" + prefix + lines[1] + "\n"
				if got := outline(parseFile(t, text, noon, 7)); got != want {
					t.Errorf("got %q for %q, want %q as without the prefix", got, text, want)
				}
			}
		}
	}
	checkMessages(t, cri+"results:\n"+cri+"\x1b[31m\x1b[K    ERROR 3\x1b[0m\n", "info results:")
}

func TestErasureAfterAnEnvelopeStillEndsTheStatus(t *testing.T) {
	const cri = "2026-12-22T10:00:02.123456789Z stdout "
	checkMessages(t, cri+"P working\n"+cri+"F \r\x1b[2KERROR: disk full\n", "info working", "error ERROR: disk full")
	checkMessages(t, "loading |\r\x1b[2KERROR: disk full\n", "info loading |", "error ERROR: disk full")
}

func TestLineThatErasesNothingStaysWhole(t *testing.T) {
	checkMessages(t, "modem said\rERROR\n", "info modem said\rERROR")
	quoting := strings.TrimSpace(errorEntry)
	checkMessages(t, quoting+"\r\x1b[Kno disk\n", "error "+quoting+"\rno disk")
}
