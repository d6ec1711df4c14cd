package filter

import (
	"bytes"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// Hints explains an empty answer. It is shown records, and finds the fields and names that none of them has.
type Hints struct {
	open  []doubt
	names map[string]string // of the fields that there are, by their lower case
	lines int
	name  []byte

	patterns []nameDoubt
	tail     jsonline.TailScanner
	reserved []Condition // on a key that every record has
	renamed  []string    // those of their keys that a program has logged too
	joined   []string    // values that look like more conditions
}

// A doubt is a condition that no record so far could have met.
type doubt struct {
	Condition
	present bool // records have the field, but of another type
}

// Names are collected from the first records and from a sample of the rest, up to a limit.
const (
	allNamesOf = 100_000
	sampleStep = 101
	maxNames   = 10_000
)

var moreConditions = regexp.MustCompile(`(?i)(?: (?:and|or) |&&|\|\||,)\s*[\pL_][\pL\d_.]*\s*(?:!=|[=<>])`)

// NewHints looks for the fields and names of a filter, and for other fields.
func NewHints(f Filter, fields ...string) *Hints {
	h := &Hints{names: map[string]string{}, name: make([]byte, 0, 256)}
	h.doubtNames("logger", f.Loggers)
	h.doubtNames("app", f.Apps)
	h.doubtNames("worker", f.Workers)
	for _, c := range f.Where {
		if moreConditions.MatchString(c.text) {
			h.joined = append(h.joined, c.text)
		}
		if slices.Contains([]string{"time", "level", "logger", "msg", "app", "worker", "run", "seq"}, c.key) {
			h.reserved = append(h.reserved, c)
		}
		h.open = append(h.open, doubt{Condition: c})
	}
	for _, name := range fields {
		h.open = append(h.open, doubt{Condition: Condition{key: name, op: "!="}})
	}
	return h
}

// Done reports whether everything was found, so that more records change nothing.
func (h *Hints) Done() bool { return len(h.open)+len(h.patterns)+len(h.reserved) == 0 }

// Add looks at one record.
func (h *Hints) Add(line []byte) {
	h.patterns = slices.DeleteFunc(h.patterns, func(d nameDoubt) bool { return d.matches(h.nameIn(line, d.key)) })
	h.reserved = slices.DeleteFunc(h.reserved, func(c Condition) bool {
		if bytes.Contains(line, []byte("fields.")) && jsonline.Lookup(line, "fields."+c.key) != nil {
			h.renamed = append(h.renamed, c.key)
			return true
		}
		return h.lines >= allNamesOf && c.key != "run" // for the others an empty answer is too common to read the log twice
	})
	for i := len(h.open) - 1; i >= 0; i-- {
		d := &h.open[i]
		if value := jsonline.Lookup(line, d.key); value != nil {
			d.present = true
			if _, fits := d.test(value); fits || d.orders() || d.text == "null" { // Misfits counts what cannot be ordered
				h.open = slices.Delete(h.open, i, i+1)
			}
		}
	}
	if h.lines++; len(h.open) > 0 && (h.lines < allNamesOf || h.lines%sampleStep == 0) {
		jsonline.Walk(line, h.name, func(name, _ []byte) {
			if len(h.names) < maxNames && len(name) <= cap(h.name) && h.names[string(name)] == "" {
				h.names[strings.ToLower(string(name))] = string(name)
			}
		})
	}
}

// Notes returns a sentence for each field or name in doubt.
func (h *Hints) Notes() (notes []string) {
	for _, value := range h.joined {
		notes = append(notes, fmt.Sprintf("all of %q was taken as one value; give each condition separately, and all apply", value))
	}
	for _, d := range h.patterns {
		if h.lines > 0 {
			notes = append(notes, d.note())
		}
	}
	for _, key := range slices.Compact(slices.Sorted(slices.Values(h.renamed))) {
		notes = append(notes, fmt.Sprintf("%q is a reserved key, so the logged field was renamed; did you mean %q?", key, "fields."+key))
	}
	for _, d := range h.open {
		note := fmt.Sprintf(`no record has the field %q; "collector fields" lists those that exist`, d.key)
		if d.present {
			note = d.mismatch()
		} else if near := h.nearest(strings.ToLower(d.key)); near != "" {
			note = fmt.Sprintf("no record has the field %q; did you mean %q?", d.key, h.names[near])
		}
		if h.lines > 0 && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	return notes
}

func (h *Hints) nearest(key string) string {
	switch key {
	case "message":
		return "msg"
	case "timestamp", "ts":
		return "time"
	}
	letters := func(s string) string { return string(slices.Sorted(slices.Values([]rune(s)))) }
	names := slices.Sorted(maps.Keys(h.names))
	for _, name := range names {
		if strings.HasSuffix(name, "."+key) || letters(name) == letters(key) {
			return name
		}
	}
	return settings.Nearest(key, slices.Values(names))
}
