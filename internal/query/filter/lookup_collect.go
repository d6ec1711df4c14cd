package filter

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
)

// DefaultMaxLookupKeys is the limit on the keys of a lookup, unless [Spec.MaxLookupKeys] is set.
const DefaultMaxLookupKeys = 100_000

// lookupBytesPerKey is how much text a key and its values may have, on average.
const lookupBytesPerKey = 640

// A LookupCollector fills the lookups of a [DerivedFields] from the records that have their fields. It is not safe for concurrent use.
type LookupCollector struct {
	derived   *DerivedFields
	extracted *DerivedFields // only the fields from the message, which a lookup can give or have in its key; may be nil
	jobOf     TrailerJobResolver
	heldBytes int
}

// NewLookupCollector returns nil if d is nil, has no lookup, or has been filled.
func NewLookupCollector(d *DerivedFields, jobOf TrailerJobResolver) *LookupCollector {
	if !d.HasLookups() || d.jobOf != nil {
		return nil
	}
	c := &LookupCollector{derived: d, jobOf: jobOf}
	if d.patterns != nil {
		c.extracted = &DerivedFields{patterns: d.patterns}
	}
	c.reset()
	return c
}

func (c *LookupCollector) reset() {
	c.heldBytes = 0
	for _, l := range c.derived.lookups {
		l.values = map[string][]string{}
		l.shared = map[string][]string{}
		l.inAnyJob = map[string][]bool{}
		l.narrowed = false
		l.hasValue = make([]bool, len(l.fields))
	}
}

// WithValues returns f with the expression for the records that Add needs.
func (c *LookupCollector) WithValues(f Filter) (_ Filter, err error) {
	var conditions []string
	for _, l := range c.derived.lookups {
		conditions = append(conditions, convertAll(l.fields, func(name string) string { return Quote(name) + "=*" })...)
	}
	f.Derived = c.extracted
	f.Expr, err = ParseExpr(strings.Join(conditions, " or "), time.Time{})
	return f, err
}

// Add collects the values of a valid record. It fails if a key has two values for a field, or if there are too many keys.
func (c *LookupCollector) Add(line []byte) error { return c.eachKey(line, c.addValues) }

// A keyedRecord is a record that has the key of a lookup.
type keyedRecord struct {
	line      []byte // with the extracted fields
	job       string
	sharedJob string // see [TrailerJobResolver]
	key       []byte
	keyInJob  []byte // key, followed by job
}

// eachKey calls visit for each lookup whose key a record has. It is safe for concurrent use.
func (c *LookupCollector) eachKey(line []byte, visit func(*lookup, keyedRecord) error) error {
	tail, _ := jsonline.ScanTrailer(line)
	job, sharedJob := c.jobOf(tail)
	r := keyedRecord{line: line, job: string(job), sharedJob: sharedJob}
	if c.extracted != nil {
		r.line = c.extracted.Append(nil, line)
	}
	for _, l := range c.derived.lookups {
		key, ok := l.appendKey(make([]byte, 0, 64), r.line)
		if !ok {
			continue
		}
		r.key, r.keyInJob = key, append(key, r.job...)
		if err := visit(l, r); err != nil {
			return err
		}
	}
	return nil
}

// addKey makes room for the values of a record's key.
func (c *LookupCollector) addKey(l *lookup, r keyedRecord) {
	if l.values[string(r.keyInJob)] != nil {
		return
	}
	keyInJob := string(r.keyInJob)
	l.values[keyInJob] = make([]string, len(l.fields))
	c.heldBytes += len(keyInJob)
	if key := keyInJob[:len(r.key)]; l.inAnyJob[key] == nil {
		l.inAnyJob[key] = make([]bool, len(l.fields))
	}
}

func (c *LookupCollector) addValues(l *lookup, r keyedRecord) error {
	for i, field := range l.fields {
		value := jsonline.Search(r.line, field)
		if value == nil || string(value) == "null" {
			continue
		}
		l.hasValue[i] = true
		if !l.narrowed {
			c.addKey(l, r)
		}
		if has := l.inAnyJob[string(r.key)]; has != nil {
			has[i] = true
			c.addSharedValue(l, r, i, value)
		}
		switch values := l.values[string(r.keyInJob)]; {
		case values == nil:
		case values[i] == "":
			values[i] = string(value)
			c.heldBytes += len(value)
		case values[i] != string(value) && !isSameValue([]byte(values[i]), value):
			return l.conflictError(r.job, r.line, field, values[i])
		}
	}
	return c.checkLimits(l)
}

func (c *LookupCollector) addSharedValue(l *lookup, r keyedRecord, field int, value []byte) {
	if r.sharedJob == "" {
		return
	}
	key := string(r.key) + r.sharedJob
	values, known := l.shared[key]
	if !known {
		values = make([]string, len(l.fields))
		l.shared[key] = values
		c.heldBytes += len(key)
	}
	switch {
	case values == nil:
	case values[field] == "":
		values[field] = string(value)
		c.heldBytes += len(value)
	case !isSameValue([]byte(values[field]), value):
		l.shared[key] = nil
	}
}

func isSameValue(a, b []byte) bool {
	a, _ = canonicalValue(nil, a)
	b, _ = canonicalValue(nil, b)
	return bytes.Equal(a, b)
}

// conflictError describes a record whose field differs from the earlier value for its key.
func (l *lookup) conflictError(job string, line []byte, field, earlier string) error {
	show := func(value []byte) string { return text.Printable(text.Clip(string(value), 60)) }
	var where string
	for _, name := range l.keyFields {
		where += fmt.Sprintf(" %s=%s", name, show(jsonline.Search(line, name)))
	}
	if where != "" {
		where = " for" + where
	}
	if job != "" {
		where += " in job " + text.Printable(job)
	}
	return fmt.Errorf(`--lookup: %q is both %s and %s%s; add a field that tells these records apart to the key, as in "by %s"`,
		field, show([]byte(earlier)), show(jsonline.Search(line, field)), where, strings.Join(append(slices.Clip(l.keyFields), "FIELD"), ","))
}

func (c *LookupCollector) checkLimits(l *lookup) error {
	var what string
	switch limit := c.derived.maxKeys; {
	case len(l.values) > limit:
		what = text.FormatCount(uint64(limit)) + " keys"
	case c.heldBytes/lookupBytesPerKey > max(limit, DefaultMaxLookupKeys):
		what = text.FormatCount(uint64(max(limit, DefaultMaxLookupKeys))*lookupBytesPerKey) + " bytes in its keys and values"
	default:
		return nil
	}
	return fmt.Errorf("--lookup has more than %s; choose one job, filter by a field that is not looked up, or %s", what, c.derived.limitAdvice)
}

// Finish makes the lookups take effect, and returns a note for each field that they cannot give to any record.
func (c *LookupCollector) Finish() (notes []string) {
	c.derived.jobOf = c.jobOf
	for _, l := range c.derived.lookups {
		for i, field := range l.fields {
			if !l.hasValue[i] {
				notes = append(notes, fmt.Sprintf("--lookup found no record that has %q together with its key", field))
			}
		}
	}
	return notes
}
