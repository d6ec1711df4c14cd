package top

import (
	"testing"

	"github.com/gdamore/tcell/v3"
	"github.com/gdamore/tcell/v3/vt"
)

func TestKeysAsTerminalsSendThem(t *testing.T) {
	tty := vt.NewMockTerm()
	events := screenOn(t, tty).EventQ()
	nextKey := func() *tcell.EventKey {
		for {
			if key, ok := (<-events).(*tcell.EventKey); ok {
				return key
			}
		}
	}
	for input, want := range map[string][2]string{
		"q": {"q", "q"}, "缺": {"缺", "缺"}, " ": {"space", " "}, "\r": {"enter"}, "\x7f": {"backspace"}, "\x03": {"ctrl+c"},
		"\x1b[A": {"up"}, "\x1bOB": {"down"}, "\x1b[5~": {"pgup"}, "\x1b[6~": {"pgdown"}, "\x1b[F": {"end"}, "\x1b[4~": {"end"},
		"\x1b[27u": {"esc"}, "\x1b[99;5u": {"ctrl+c"}, // kitty's protocol
		"\x1b[27;5;99~": {"ctrl+c"}, "\x1b[27;2;87~": {"W", "W"}, // xterm's modifyOtherKeys
		"\x1b[67;46;3;1;8;1_": {"ctrl+c"}, "\x1b[13;28;13;1;0;1_": {"enter"}, // a Windows console
		"\x1bq": {}, "\x1a": {}, "\t": {}, "\x1bOP": {}, // Alt-q, Ctrl-Z, Tab, F1
	} {
		tty.SendRaw([]byte(input + "##")) // with these keys behind it, a dropped key fails the test and does not hang it
		if name, text := describeKey(nextKey()); [2]string{name, text} != want {
			t.Fatalf("%q: got %q and %q, want %q", input, name, text, want)
		}
		if rest := nextKey().Str() + nextKey().Str(); rest != "##" {
			t.Fatalf("%q is more than one key: %q follows", input, rest)
		}
	}
}
