package top

import (
	"fmt"
	"os"

	"github.com/gdamore/tcell/v2"
	"github.com/gdamore/tcell/v2/terminfo"
	"golang.org/x/text/encoding/unicode"
)

// openTerminal takes over the terminal. The caller must call Fini to restore it.
func openTerminal() (tcell.Screen, error) {
	// Write UTF-8 in every locale, as the other commands do. tcell would draw "?" in the C locale, and refuse others.
	// The codec is that of x/text, because tcell loops forever if its own UTF-8 decoder meets an invalid byte.
	for _, charset := range []string{"US-ASCII", "UTF-8", "UTF8"} {
		tcell.RegisterEncoding(charset, unicode.UTF8)
	}
	tcell.SetEncodingFallback(tcell.EncodingFallbackUTF8)

	tty, err := openTTY()
	if err != nil {
		return nil, fmt.Errorf("open the terminal: %w", err)
	}
	terminal, err := tcell.NewTerminfoScreenFromTtyTerminfo(tty, describeTerminal(terminalName(os.Getenv("TERM"))))
	if err == nil {
		err = terminal.Init()
	}
	if err != nil {
		return nil, fmt.Errorf("set up the terminal: %w", err)
	}
	terminal.EnablePaste()
	return terminal, nil
}

// describeTerminal returns the capabilities of the terminal that $TERM names. One that tcell does not know is taken for an xterm,
// since containers and remote machines often lack the description.
func describeTerminal(name string) *terminfo.Terminfo {
	known, err := terminfo.LookupTerminfo(name)
	if err != nil {
		known, _ = terminfo.LookupTerminfo("xterm") // built into tcell
	}
	info := *known
	info.EnterKeypad, info.ExitKeypad = "", "" // in that mode tcell drops the keypad's Enter, slash and digits
	if name == "" || name == "dumb" {
		info.Colors = 0
		info.SetFgRGB, info.SetBgRGB, info.SetFgBgRGB = "", "", ""
	}
	return &info
}

var keyNames = map[tcell.Key]string{
	tcell.KeyEnter: "enter", tcell.KeyEscape: "esc", tcell.KeyBackspace: "backspace", tcell.KeyEnd: "end",
	tcell.KeyUp: "up", tcell.KeyDown: "down", tcell.KeyPgUp: "pgup", tcell.KeyPgDn: "pgdown",
}

// describeKey returns the name of a key, and the text that it types. Both are empty for a key that top does not use.
func describeKey(event *tcell.EventKey) (name, text string) {
	switch {
	case event.Key() == tcell.KeyCtrlC:
		return "ctrl+c", ""
	case event.Modifiers() != tcell.ModNone:
		return "", ""
	case event.Key() != tcell.KeyRune:
		return keyNames[event.Key()], ""
	case event.Rune() == ' ':
		return "space", " "
	}
	return string(event.Rune()), string(event.Rune())
}
