package reader

import (
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// Title is the command for display: the label, unless the command has all of its words, as with --log-args.
func (j Job) Title() string {
	words := func(text string) []string { return strings.Fields(strings.ReplaceAll(text, "'", " ")) }
	for _, word := range words(j.Label) {
		if word != "..." && !slices.Contains(words(j.Command), word) {
			return j.Label
		}
	}
	return j.Command
}

// NotedCommand returns the command and label of a recent job from the state directory, without reading the log. Both are empty
// for an unknown job.
func NotedCommand(dir, job string) (command, label string) {
	for _, file := range []string{layout.Starts, layout.Jobs} {
		for _, n := range layout.ReadNotes[jobNote](dir, file) {
			if n.ID == job && n.Command != "" {
				return n.Command, n.Label
			}
		}
	}
	return "", ""
}
