// Package canary tests redaction with a matrix of ways into the log, kinds of value and shapes of secret. A real program
// logs each cell with a canary of its own: a unique word inside the secret. A test then searches all output for the canaries.
//
// To cover another way in or kind of value, add a line to a table in program.go or values.go.
//
// tests/compat also compiles this package against the newest release, so it uses only released API.
package canary

import (
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"sync"
)

var canaryPattern = regexp.MustCompile(`canary\d{5}`)

// An ending is how a run of the program ends. Each cell belongs to one, since some ways in end the program.
type ending string

const (
	killed         ending = "kill"
	panicWithText  ending = "panic with text"
	panicWithValue ending = "panic with value"
	returned       ending = "return"
)

// A Cell is one secret, logged once.
type Cell struct {
	way     string // how it is logged
	carrier string // a key of values or texts
	shape   string // a key of shapes
	ending  ending
	canary  string
}

func (c Cell) String() string {
	return fmt.Sprintf("%s (%s in %s): %q", c.way, c.shape, c.carrier, c.attr())
}

func (c Cell) isText() bool { return texts[c.carrier] != "" }

// attr returns what the cell logs. A text has the key msg.
func (c Cell) attr() slog.Attr {
	secret := fmt.Sprintf(shapes[c.shape], c.canary)
	if c.isText() {
		return slog.String(slog.MessageKey, fmt.Sprintf(texts[c.carrier], secret))
	}
	return values[c.carrier](secret)
}

func (c Cell) text() string { return c.attr().Value.String() }

// allCells has the same order, and so the same canaries, in the test and in the program.
var allCells = sync.OnceValue(func() (all []Cell) {
	add := func(end ending, ways, carriers, shapes []string) {
		for _, way := range ways {
			for _, carrier := range carriers {
				for _, shape := range shapes {
					all = append(all, Cell{way, carrier, shape, end, fmt.Sprintf("canary%05d", len(all))})
				}
			}
		}
	}
	var p program
	add(returned, names(p.valueWays()), names(values), names(shapes))
	add(returned, names(p.textWays()), names(texts), names(shapes))
	add(returned, []string{earlyWith}, names(values), names(shapes))
	add(returned, []string{childPrint, childArgument}, []string{"prose"}, []string{"word"})
	add(returned, []string{mainError}, []string{"wrapped error"}, []string{"bearer"})
	add(killed, []string{openTask}, names(values), []string{"word", "PEM"})
	add(killed, []string{constantField}, []string{"string"}, names(shapes))
	add(panicWithText, []string{mainPanic}, []string{"pair"}, []string{"bearer"})
	add(panicWithValue, []string{mainPanic}, []string{"tagged struct"}, []string{"word"})
	return all
})

// Cells returns the cells that the program logs in this setup.
func (s Setup) Cells() []Cell {
	return slices.DeleteFunc(slices.Clone(allCells()), func(c Cell) bool {
		return s.Host == Worker && (c.way == childPrint || c.way == childArgument)
	})
}

func (s Setup) cellsOf(end ending) []Cell {
	return slices.DeleteFunc(s.Cells(), func(c Cell) bool { return c.ending != end })
}

func names[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
