package filter

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/arith"
)

// Hints explains an empty result. It inspects records to find which of the query's fields and names occur in none of them.
type Hints struct {
	fieldChecks []fieldCheck
	fieldNames  map[string]string // the field names seen, keyed by their lower case
	lineCount   int
	nameBuf     []byte

	derived      *DerivedFields
	extendedLine []byte

	nameChecks       []nameCheck
	trailer          jsonline.TrailerScanner
	reservedKeyConds []Condition // conditions on a key that every record has
	renamedKeys      []string    // those of their keys that a program has also logged as a field
	listConds        []Condition // --where conditions on a field that is a list
	wordNotes        []string    // notes on words that were probably not meant as text
}

// A fieldCheck tracks a condition that no record so far could have met.
type fieldCheck struct {
	Condition
	otherValues   []Condition // the rest of a list of values
	existenceOnly bool        // only the field's existence is checked

	present      bool    // some record has the field
	types        typeSet // the field's types in those records
	valueIsField bool    // the value is the name of another field of such a record
	timeNote     string  // set if the value is a time, and the field has times in another form
}

func existenceCheck(key string) fieldCheck {
	return fieldCheck{key: key, existenceOnly: true}
}

// fieldCheckOf returns the check for a comparison. It leaves the values to [Warnings], except for a plain "=", where the
// search may skip the records that would reveal the field's types.
func fieldCheckOf(c *comparison) fieldCheck {
	isEquality := len(c.values) > 0 && c.values[0].op == "=" && !c.negated
	isLiteral := c.globs == nil && !c.asNumber && !c.namesAppAndWorker()
	if !isEquality || !isLiteral {
		return existenceCheck(c.key)
	}
	return fieldCheck{Condition: c.values[0], otherValues: c.values[1:]}
}

// wantsScalar reports whether the check is for an unquoted --where equality whose value is not a list.
func (f *fieldCheck) wantsScalar() bool {
	return f.unquotedWhere && f.op == "=" && !strings.HasPrefix(f.text, "[")
}

// tryResolve reports whether a record that has the field resolves the check. value is the field's JSON.
func (f *fieldCheck) tryResolve(line, value []byte) bool {
	f.present = true
	f.types |= typeOf(value)
	if f.existenceOnly || value[0] == '[' {
		return true
	}
	f.valueIsField = f.valueIsField || f.valueNamesField(line)
	mayHoldTime := f.key != "time" && value[0] == '"'
	if f.span != nil && mayHoldTime && f.timeNote == "" {
		f.timeNote = f.timeAsTextNote(Quote(f.key), jsonline.Text(value))
	}
	if f.valueIsField || f.timeNote != "" {
		holds, _ := f.test(value)
		return holds
	}
	return f.canEqual(f.types) || slices.ContainsFunc(f.otherValues, func(c Condition) bool { return c.canEqual(f.types) })
}

// Names are collected from the first records and from a sample of the rest, up to a limit.
const (
	sampleNamesAfter = 100_000
	sampleStep       = 101
	maxNames         = 10_000

	narrowAfter = 2000 // records; parsing them costs as much as scanning 15 MB
)

var colonComparisonPattern = lazyregexp.New(`^[\pL_][\pL\d_.]*:[^:/][^:]*$`)

// runKeys are the keys that tie a record to a run. A log has the last two only after an incident.
var runKeys = []string{"run", wire.DeadRunKey, "of_run"}

// selectsRunBy reports whether key is one of runKeys and e compares all of them, as the status page's timeline does.
// The key is then neither misspelt nor meant as a logged field.
func (e *Expr) selectsRunBy(key string) bool {
	isUnused := func(key string) bool { return !slices.Contains(e.Fields(), key) }
	return slices.Contains(runKeys, key) && !slices.ContainsFunc(runKeys, isUnused)
}

// NewHints returns hints that check the fields and names of a filter, and the given extra fields.
func NewHints(f Filter, fields ...string) *Hints {
	h := &Hints{fieldNames: map[string]string{}, nameBuf: make([]byte, 0, 256), derived: f.Derived}
	h.addNameChecks("logger", f.Loggers)
	h.addNameChecks("app", f.Apps)
	h.addNameChecks("worker", f.Workers)
	f.Expr.walk(func(e *Expr) {
		switch c := e.field; {
		case colonComparisonPattern.MatchString(e.word):
			h.wordNotes = append(h.wordNotes, fmt.Sprintf("%q was searched for as text; to compare a field write %s",
				e.word, strings.Replace(e.word, ":", "=", 1)))
		case e.word != "" && nonFiniteWordNote(e.word) != "":
			h.wordNotes = append(h.wordNotes, nonFiniteWordNote(e.word))
		case c != nil && !f.Expr.selectsRunBy(c.key):
			h.fieldChecks = append(h.fieldChecks, fieldCheckOf(c))
		}
	})
	for _, d := range h.fieldChecks {
		if slices.Contains(commonKeys, d.key) {
			h.reservedKeyConds = append(h.reservedKeyConds, d.Condition)
		}
	}
	for _, name := range slices.Concat(f.Derived.inputs(), fields, f.RelatedFields) {
		h.fieldChecks = append(h.fieldChecks, existenceCheck(name))
	}
	return h
}

// NewHintsForMatches is NewHints for a filter that some records have passed. A misspelt field, or a value of the wrong type,
// can still go unnoticed inside an "or" or a "not".
func NewHintsForMatches(f Filter, fields ...string) *Hints {
	var unproven []*comparison
	f.Expr.walk(func(e *Expr) {
		if e.op == exprOr || e.op == exprNot {
			e.walk(func(e *Expr) {
				if e.field != nil && !slices.Contains(unproven, e.field) && !f.Expr.selectsRunBy(e.field.key) {
					unproven = append(unproven, e.field)
				}
			})
		}
	})
	h := NewHints(Filter{})
	for _, c := range unproven {
		h.fieldChecks = append(h.fieldChecks, fieldCheckOf(c))
	}
	for _, name := range slices.Concat(f.Derived.inputs(), fields) {
		h.fieldChecks = append(h.fieldChecks, existenceCheck(name))
	}
	h.derived = f.Derived
	return h
}

// Done reports whether every check is resolved, so that more records would change nothing.
func (h *Hints) Done() bool { return len(h.fieldChecks)+len(h.nameChecks)+len(h.reservedKeyConds) == 0 }

// CanNarrow reports whether enough records were seen, and only checks of fields remain.
func (h *Hints) CanNarrow() bool {
	enough := h.lineCount > sampleNamesAfter || h.lineCount > narrowAfter && len(h.reservedKeyConds) == 0
	onlyFieldsRemain := !h.Done() && len(h.nameChecks) == 0
	return enough && onlyFieldsRemain && h.derived == nil
}

// StartNarrowedPass returns a filter for the records that still matter: those that may have a field with a pending check, and a sample
// of the others for their field names. The caller must apply it to the whole log and pass the matches to Add.
func (h *Hints) StartNarrowedPass() (f Filter) {
	for _, d := range h.fieldChecks {
		f.prefilterKeys = append(f.prefilterKeys, d.key)
	}
	for _, c := range h.reservedKeyConds {
		f.prefilterKeys = append(f.prefilterKeys, "fields."+c.key)
	}
	h.lineCount = 1
	return f
}

// Add inspects one record.
func (h *Hints) Add(line []byte) {
	if h.derived != nil && len(h.fieldChecks) > 0 {
		h.extendedLine = h.derived.Append(h.extendedLine[:0], line)
		line = h.extendedLine
	}
	h.nameChecks = slices.DeleteFunc(h.nameChecks, func(d nameCheck) bool { return h.observeName(d, line) })
	h.reservedKeyConds = slices.DeleteFunc(h.reservedKeyConds, func(c Condition) bool {
		if bytes.Contains(line, []byte("fields.")) && jsonline.Lookup(line, "fields."+c.key) != nil {
			h.renamedKeys = append(h.renamedKeys, c.key)
			return true
		}
		// For the other keys an empty result is too common to justify reading the log twice.
		return h.lineCount >= sampleNamesAfter && c.key != "run"
	})
	for i := len(h.fieldChecks) - 1; i >= 0; i-- {
		d := &h.fieldChecks[i]
		if value := jsonline.Lookup(line, d.key); value != nil {
			if value[0] == '[' && d.wantsScalar() {
				h.listConds = append(h.listConds, d.Condition)
			}
			if d.tryResolve(line, value) {
				h.fieldChecks = slices.Delete(h.fieldChecks, i, i+1)
			}
		}
	}
	h.lineCount++
	if len(h.fieldChecks) > 0 && (h.lineCount < sampleNamesAfter || h.lineCount%sampleStep == 0) {
		h.addFieldNames(line)
	}
}

func (h *Hints) addFieldNames(line []byte) {
	jsonline.Walk(line, h.nameBuf, func(name, _ []byte) {
		if len(h.fieldNames) < maxNames && len(name) <= cap(h.nameBuf) && h.fieldNames[string(name)] == "" {
			h.fieldNames[strings.ToLower(string(name))] = string(name)
		}
	})
}

// Notes returns a sentence for each field or name whose check is unresolved.
func (h *Hints) Notes() (notes []string) {
	notes = slices.Clone(h.wordNotes)
	for _, c := range h.listConds {
		notes = append(notes, c.listNote())
	}
	for _, d := range h.nameChecks {
		if h.lineCount > 0 {
			notes = append(notes, d.note())
		}
	}
	for _, key := range slices.Compact(slices.Sorted(slices.Values(h.renamedKeys))) {
		notes = append(notes, renamedNote(key))
	}
	for _, d := range h.fieldChecks {
		note := fmt.Sprintf(program.RewriteCommands(`no record has the field %q; "logbraid fields" lists those that exist`), d.key)
		if d.present && d.types == 0 {
			note = fmt.Sprintf("%q is null in every record that has it", d.key)
		} else if d.timeNote != "" {
			note = d.timeNote
		} else if d.valueIsField {
			note = d.fieldNote(d.types)
		} else if d.present {
			note = d.typeNote(d.types)
		} else if computed := h.derived.neverComputedNote(d.key); computed != "" {
			note = computed
		} else if strings.ContainsAny(d.key, "=<>") {
			note = fmt.Sprintf("no record has the field %q; count_if(%[1]s) counts the records that meet a condition", d.key)
		} else if h.isFormula(d.key) {
			note = fmt.Sprintf("no record has the field %q; add --compute %s and write NAME in its place",
				d.key, shell.Quote("NAME="+d.key))
		} else if d.key == wire.JobField {
			note = fmt.Sprintf("no record has the field %q; it is derived only for logbraid's own files", d.key)
		} else if slices.Contains(jobFieldGuesses, strings.ToLower(d.key)) {
			note = h.jobNote(d.key)
		} else if near := h.nearestField(strings.ToLower(d.key)); near != "" {
			note = fmt.Sprintf("no record has the field %q; did you mean %q?", d.key, h.fieldNames[near])
		}
		if h.lineCount > 0 && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	return notes
}

// jobFieldGuesses are likely guesses at wire.JobField.
var jobFieldGuesses = []string{"job", "job_id", "logbraid.job", "logbraid-job"}

func (h *Hints) jobNote(key string) string {
	note := fmt.Sprintf("no record has the field %q; in logbraid's own files %q is the job's ID", key, wire.JobField)
	if near := h.nearestField(strings.ToLower(key)); near != "" {
		note += fmt.Sprintf("; or did you mean %q?", h.fieldNames[near])
	}
	return note
}

// isFormula reports whether a name is arithmetic on fields that exist.
func (h *Hints) isFormula(name string) bool {
	f, err := ParseFormula(name)
	if err != nil || f.Op == arith.Operand || len(f.Operands) == 0 {
		return false
	}
	return !slices.ContainsFunc(f.Operands, func(o Operand) bool { return h.fieldNames[strings.ToLower(o.Text)] != o.Text })
}

func (h *Hints) nearestField(key string) string {
	switch key {
	case "message":
		return "msg"
	case "timestamp", "ts":
		return "time"
	}
	letters := func(s string) string { return string(slices.Sorted(slices.Values([]rune(s)))) }
	names := slices.Sorted(maps.Keys(h.fieldNames))
	for _, name := range names {
		if strings.HasSuffix(name, "."+key) || letters(name) == letters(key) {
			return name
		}
	}
	return settings.ClosestMatch(key, slices.Values(names))
}
