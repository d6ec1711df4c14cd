// Picture generates the terminal screenshots in the docs, from a real run of "logbraid demo":
//
//	go run ./tests/picture docs
//
// demo.svg is the README's animation, and top.svg shows "logbraid top". It needs tmux and takes two minutes.
package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: go run ./tests/picture DIRECTORY")
		os.Exit(2)
	}
	if err := pictures(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// A frame is the terminal's content from a given time on.
type frame struct {
	at    time.Duration
	lines []string
}

const (
	frameInterval = 250 * time.Millisecond // minimum time between two frames
	chartFull     = 90 * time.Second       // time until top's chart is full
)

func pictures(into string) error {
	dir, err := os.MkdirTemp("", "picture")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if out, err := exec.Command("go", "build", "-o", dir, "./cmd/logbraid").CombinedOutput(); err != nil {
		return fmt.Errorf("build: %w\n%s", err, out)
	}
	t := terminal{filepath.Base(dir), dir}
	defer t.tmux("kill-server")

	if err := t.start("job", "./logbraid demo"); err != nil {
		return err
	}
	job, err := t.watch("job", func(frame) bool { return false })
	if err != nil {
		return err
	}
	if err := write(filepath.Join(into, "demo.svg"), "logbraid demo", "Four workers search parameters and log; one is killed; the log has every record.", job); err != nil {
		return err
	}

	// Repeat the job, so that top has a minute and a half of data to show.
	if err := t.start("jobs", "while ./logbraid demo; do true; done"); err != nil {
		return err
	}
	if err := t.start("top", "until ./logbraid top; do sleep 1; done"); err != nil {
		return err
	}
	top, err := t.watch("top", func(f frame) bool {
		text := strings.Join(f.lines, "\n")
		return f.at > chartFull && strings.Contains(text, "Every record is arriving") && strings.Contains(text, "FATAL") && strings.Count(text, "search/w") == 4
	})
	if err != nil {
		return err
	}
	return write(filepath.Join(into, "top.svg"), "logbraid top", "The collector's top: who logs how much, and what goes wrong.", top[len(top)-1:])
}

func write(path, command, about string, frames []frame) error {
	return os.WriteFile(path, draw(command, about, frames), 0o644)
}
