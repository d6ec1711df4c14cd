package main

import (
	"fmt"
	"os/exec"
	"strings"
	"time"
)

// A terminal is a tmux server with programs in its windows.
type terminal struct{ name, dir string }

func (t terminal) tmux(args ...string) (string, error) {
	cmd := exec.Command("tmux", append([]string{"-L", t.name, "-f", "/dev/null"}, args...)...)
	cmd.Dir = t.dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("tmux %v: %w\n%s", args, err, out)
	}
	return string(out), nil
}

// start starts a program in a window that stays open after it exits.
func (t terminal) start(window, command string) error {
	_, err := t.tmux("new-session", "-d", "-s", window, "-x", fmt.Sprint(columns), "-y", "28", command, ";", "set", "remain-on-exit", "on", ";", "set", "remain-on-exit-format", "")
	return err
}

// watch captures a frame each time a window changes, until enough returns true or the program exits.
func (t terminal) watch(window string, enough func(frame) bool) ([]frame, error) {
	var frames []frame
	for began, last := time.Now(), ""; ; time.Sleep(frameInterval) {
		ended, err := t.tmux("display", "-p", "-t", window, "#{pane_dead}")
		if err != nil {
			return nil, err
		}
		screen, err := t.tmux("capture-pane", "-p", "-e", "-t", window)
		if err != nil {
			return nil, err
		}
		f := frame{time.Since(began), strings.Split(strings.TrimRight(screen, "\n"), "\n")}
		if screen != last {
			frames = append(frames, f)
		}
		if last = screen; ended == "1\n" || enough(f) {
			return frames, nil
		}
	}
}

// interrupt presses Ctrl-C in a window, and waits until its program has exited.
func (t terminal) interrupt(window string) error {
	if _, err := t.tmux("send-keys", "-t", window, "C-c"); err != nil {
		return err
	}
	_, err := t.watch(window, func(frame) bool { return false })
	return err
}
