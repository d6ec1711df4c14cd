package top

import (
	"testing"

	"github.com/gdamore/tcell/v2"
)

func TestKeysAsTerminalsSendThem(t *testing.T) {
	for input, want := range map[string][2]string{
		"q": {"q", "q"}, "缺": {"缺", "缺"}, " ": {"space", " "}, "\r": {"enter"}, "\x7f": {"backspace"}, "\x03": {"ctrl+c"},
		"\x1b[A": {"up"}, "\x1bOB": {"down"}, "\x1b[5~": {"pgup"}, "\x1b[6~": {"pgdown"}, "\x1b[F": {"end"}, "\x1b[4~": {"end"},
		"\x1b[27u": {"esc"}, "\x1b[99;5u": {"ctrl+c"}, // kitty's protocol
		"\x1b[27;5;99~": {"ctrl+c"}, "\x1b[27;2;87~": {"W", "W"}, // xterm's modifyOtherKeys
		"\x1b[67;46;3;1;8;1_": {"ctrl+c"}, "\x1b[13;28;13;1;0;1_": {"enter"}, // a Windows console
		"\x1bq": {}, "\x1a": {}, "\t": {}, "\x1bOP": {}, // Alt-q, Ctrl-Z, Tab, F1
	} {
		events := make(chan tcell.Event, len(input))
		tcell.NewInputProcessor(events).ScanUTF8([]byte(input))
		if len(events) != 1 {
			t.Fatalf("%q: got %d events, want 1", input, len(events))
		}
		if name, text := describeKey((<-events).(*tcell.EventKey)); [2]string{name, text} != want {
			t.Errorf("%q: got %q and %q, want %q", input, name, text, want)
		}
	}
}
