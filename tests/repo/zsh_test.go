//go:build unix

package repo

import (
	"regexp"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/listing"
)

var (
	shellQuotes = regexp.MustCompile(`(?s)\\.|'[^']*'|"(?:\\.|[^"\\])*"`)
	// An interactive zsh has no comments, fails on a pattern that matches no file, and expands =NAME to a command's path.
	zshWords = regexp.MustCompile(`(?:^|\s)(?:#|=\w)|\s[^\s=]+://\S*[?*[]|\w\[\w`)
	// It has no $HOSTNAME, and takes the :r of "$dir:ro" for a modifier.
	zshVariables = regexp.MustCompile(`\$\{?HOSTNAME|\$\w+:[aAcehlPqQrstu]`)
)

// differsInZsh reports whether commands mean something else in zsh, the shell of macOS, than in bash.
func differsInZsh(commands string) bool {
	return zshWords.MatchString(shellQuotes.ReplaceAllString(commands, "_")) || zshVariables.MatchString(commands)
}

func TestDiffersInZsh(t *testing.T) {
	for commands, want := range map[string]bool{
		"logbraid jobs   # all":                      true,
		"# all\nlogbraid jobs":                       true,
		"logbraid run --handler default://?keep=3":   true,
		"pip install logbraid[all]":                  true,
		`docker run -v "$dir:ro"`:                    true,
		"mkdir logs/$HOSTNAME":                       true,
		"logbraid run --handler 'default://?keep=3'": false,
		`logbraid logs --grep "a # b" ${file##*_}`:   false,
	} {
		if got := differsInZsh(commands); got != want {
			t.Errorf("%q: got %t, want %t", commands, got, want)
		}
	}
}

// The command reference is generated from --help, so this covers its examples too.
func TestListingsCanBePastedIntoZsh(t *testing.T) {
	examples := regexp.MustCompile(`(?m)^Examples:\n(?:  .*\n)+`)
	seen := 0
	for path, text := range pages(t) {
		commands := examples.FindAllString(text, -1)
		for _, m := range fenced.FindAllStringSubmatch(text, -1) {
			l := listing.Listing{Language: m[1], Text: m[2]}
			isShell := l.Language == "sh" || l.Language == "console"
			if !isShell || l.File() != "" { // a file is saved, not pasted
				continue
			}
			for _, step := range l.Steps() {
				commands = append(commands, step.Command)
			}
		}
		for _, command := range commands {
			if differsInZsh(command) {
				t.Errorf("%s: move comments into the text, and quote patterns, so that zsh can run:\n%s", path, command)
			}
		}
		seen += len(commands)
	}
	if seen < 200 {
		t.Errorf("found %d commands, want at least 200", seen)
	}
}
