package filter

import (
	"errors"
	"slices"
	"strings"
)

// A service's log has far more keys than a question needs. So a search for the records that the question may select comes first,
// and a lookup keeps only their keys.

// ErrTooManyKeys is returned by [LookupCollector.Narrow].
var ErrTooManyKeys = errors.New("the selected records have too many keys")

// WidenLookups prepares d for the records that share their job and their values of these fields with a selected record. Without
// fields it prepares d for any record. It must be called before the first search. d may be nil.
func (d *DerivedFields) WidenLookups(shared ...string) {
	if d == nil {
		return
	}
	isUnshared := func(field string) bool { return !slices.Contains(shared, field) }
	for _, l := range d.lookups {
		l.needsAllKeys = len(shared) == 0 || slices.ContainsFunc(l.keyFields, isUnshared)
	}
}

// dependsOnLookups reports whether a field is looked up, is nested in such a field, or is computed from either.
func (d *DerivedFields) dependsOnLookups(field string) bool {
	if !d.HasLookups() {
		return false
	}
	for _, name := range slices.Concat(d.inputs(), []string{field}) {
		if d.givesPartOf(name) && slices.Contains(d.computedFrom(name), field) {
			return true
		}
	}
	return false
}

func (d *DerivedFields) givesPartOf(name string) bool {
	contains := func(field string) bool { return strings.HasPrefix(name+".", field+".") }
	return slices.ContainsFunc(d.lookups, func(l *lookup) bool { return slices.ContainsFunc(l.fields, contains) })
}

// needsLookups reports whether e may read a looked-up value, as any search for text does.
func (f Filter) needsLookups(e *Expr) (needs bool) {
	e.walk(func(e *Expr) {
		needs = needs || e.op == exprText || e.op == exprField && f.Derived.dependsOnLookups(e.field.key)
	})
	return needs
}

// NeedsLookups reports whether the lookups may decide which records f selects.
func (f Filter) NeedsLookups() bool {
	return f.needsLookups(f.Expr) || slices.ContainsFunc(f.RelatedFields, f.Derived.dependsOnLookups)
}

// conditions returns the expressions that must all hold for e to hold. e may be nil.
func (e *Expr) conditions() []*Expr {
	switch {
	case e == nil:
		return nil
	case e.op == exprAnd:
		return slices.Clone(e.subs)
	}
	return []*Expr{e}
}

// WithoutLookups returns a filter that has no lookup, and passes every record that f may pass. f must have a lookup.
func (f Filter) WithoutLookups() Filter {
	f.Expr = And(slices.DeleteFunc(f.Expr.conditions(), f.needsLookups)...)
	f.outputFields = nil
	d := f.Derived
	f.Derived = nil // which lets a search skip most lines
	if len(d.patterns)+len(d.computations) > 0 {
		f.Derived = &DerivedFields{patterns: d.patterns, computations: d.computations}
	}
	return f
}

// TextOfEachKey returns a search that finds a record with the key of each match, or nil. A text that f requires is in the match
// itself, or else in the record that gives it a value.
func (f Filter) TextOfEachKey() *Expr {
	conditions := f.Expr.conditions()
	i := slices.IndexFunc(conditions, func(e *Expr) bool { return e.op == exprText })
	if i < 0 || len(f.Derived.lookups) > 1 || len(f.Derived.patterns)+len(f.Derived.computations) > 0 {
		return nil
	}
	return conditions[i]
}

// Narrow limits the lookups to the keys of the records that search passes to add. Call it before Add. After an error the lookups
// are as they were.
func (c *LookupCollector) Narrow(search func(add func(line []byte) error) error) error {
	for _, l := range c.derived.lookups {
		l.narrowed = !l.needsAllKeys && !slices.ContainsFunc(l.keyFields, c.derived.dependsOnLookups)
	}
	if !c.isNarrowed() {
		return nil
	}
	err := search(func(line []byte) error {
		return c.eachKey(line, func(l *lookup, r keyedRecord) error {
			if l.narrowed {
				c.addKey(l, r)
			}
			if c.checkLimits(l) != nil {
				return ErrTooManyKeys
			}
			return nil
		})
	})
	if err != nil {
		c.reset()
	}
	return err
}

func (c *LookupCollector) isNarrowed() bool {
	return slices.ContainsFunc(c.derived.lookups, func(l *lookup) bool { return l.narrowed })
}

var errLaterKey = errors.New("the key was not collected")

// WithoutLaterKeys returns f without the matches whose keys Narrow has not seen. They were logged after its search, and would
// seem to have no values.
func (c *LookupCollector) WithoutLaterKeys(f Filter) Filter {
	if !c.isNarrowed() {
		return f
	}
	check := func(l *lookup, r keyedRecord) error {
		if l.narrowed && l.values[string(r.keyInJob)] == nil {
			return errLaterKey
		}
		return nil
	}
	return f.WithMatch(func(line []byte) bool { return c.eachKey(line, check) == nil })
}
