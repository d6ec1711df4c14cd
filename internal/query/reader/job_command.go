package reader

import (
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// Title returns the command for display. That is the label, unless the command contains all of the label's words, as with
// --log-args.
func (j Job) Title() string {
	words := func(text string) []string { return strings.Fields(strings.ReplaceAll(text, "'", " ")) }
	for _, word := range words(j.Label) {
		if word != "..." && !slices.Contains(words(j.Command), word) {
			return j.Label
		}
	}
	return j.Command
}

// NotedCommand returns the command and label of a recent job from the state directory, without reading the log. An empty job
// means the one that holds the directory, provided that its app is app. Both results are empty for an unknown job.
func NotedCommand(dir, job, app string) (command, label string) {
	var leader jobNote
	for _, file := range []string{layout.Starts, layout.Jobs} {
		for _, n := range layout.ReadNotes[jobNote](dir, file) {
			switch {
			case n.Command == "":
			case n.ID == job:
				return n.Command, n.Label
			case !n.Joined && !n.Started.Before(leader.Started):
				leader = n
			}
		}
	}
	if job != "" || leader.App != app {
		return "", ""
	}
	return leader.Command, leader.Label
}
