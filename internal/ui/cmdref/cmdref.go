// Package cmdref keeps the parts of docs pages that programs write: what --help says, of each command, and the metrics. Only
// tests import it.
package cmdref

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/ui/cli"
)

var update = flag.Bool("update", false, "write the program's part of the page")

// Test keeps the program's part of docs/commands.md.
func Test(t *testing.T, path string, root *cobra.Command) { Part(t, path, root.Name(), render(root)) }

// Part compares the text between two comments of a page with what is wanted, and fails if they differ. With -update it writes the text.
func Part(t *testing.T, path, name, want string) {
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	begin, end := "<!-- "+name+": written by go generate -->\n", "<!-- end of "+name+" -->\n"
	before, rest, begins := strings.Cut(string(page), begin)
	got, after, ends := strings.Cut(rest, end)
	if !begins || !ends {
		t.Fatalf("%s has no part for %s", path, name)
	}
	if got == want {
		return
	}
	if !*update {
		t.Fatalf("%s differs from the code: run go generate ./...", path)
	}
	if err := os.WriteFile(path, []byte(before+begin+want+end+after), 0o644); err != nil {
		t.Fatal(err)
	}
}

func render(c *cobra.Command) string {
	level := "## "
	if c.HasParent() {
		level = "### "
	}
	text := "\n" + level + c.CommandPath() + "\n\n```text\n" + cli.Help(c) + "```\n"
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() && sub.Name() != "help" {
			text += render(sub)
		}
	}
	return text
}
