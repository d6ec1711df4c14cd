package logdir

import (
	"slices"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// An ownerStatus classifies a log whose name matches a template.
type ownerStatus int

const (
	logForeign ownerStatus = iota // it may be another program's, a copy, or a former handler's: its files stay
	logOwned                      // one template wrote it, whose limits apply
	logShared                     // one of several templates wrote it: the widest of their limits apply
	logGone                       // it has no file left, so only the catalog needs cleaning
)

// A logOwner is whose retention applies to a log.
type logOwner struct {
	status    ownerStatus
	templates []LogTemplate // those that may have written the log; empty unless it is owned or shared
}

// hasTemplate reports whether a template's retention applies to the log.
func (o logOwner) hasTemplate() bool { return o.status == logOwned || o.status == logShared }

// writtenByOneOf returns the owner of a log that only these templates can have written.
func writtenByOneOf(templates []LogTemplate) logOwner {
	switch len(templates) {
	case 0:
		return logOwner{status: logForeign}
	case 1:
		return logOwner{status: logOwned, templates: templates}
	}
	return logOwner{status: logShared, templates: templates}
}

// ownership decides whose a log is, during one pass of retention.
type ownership struct {
	dir       *Dir
	listing   listCache
	templates []LogTemplate        // the current handlers with placeholders
	others    []layout.FileHandler // former handlers, and those without placeholders
}

func (d *Dir) newOwnership(templates []LogTemplate, listing listCache) ownership {
	handlers, _ := layout.ReadHandlers(d.path)
	handlers = append(handlers, layout.FileHandler{Path: layout.RejectedLog})
	for path := range d.opts.Retention {
		handlers = append(handlers, layout.FileHandler{Path: path}) // during Open, the saved list is that of the previous start
	}
	others := slices.DeleteFunc(handlers, func(h layout.FileHandler) bool {
		return slices.ContainsFunc(templates, func(t LogTemplate) bool { return t.Path == h.Path })
	})
	return ownership{dir: d, listing: listing, templates: templates, others: others}
}

// candidates returns the templates that a log may belong to, judging by its name.
func (o ownership) candidates(name string) []LogTemplate {
	if slices.ContainsFunc(o.others, func(h layout.FileHandler) bool { return h.Path == name }) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(o.templates), func(t LogTemplate) bool {
		return !layout.FileHandler{Path: t.Path}.Matches(name) || !t.MayOwn(name)
	})
}

// ownerOf decides which of the candidates wrote a log that has files.
//
// A name proves nothing. The journal shows that logbraid wrote a file, but not with which handler. The first line shows both,
// if it has the values of the placeholders. The first row that applies decides:
//
//	the log                                                        was written by
//	is open                                                        one of the candidates
//	is in the journal, and only one handler's path matches         that candidate
//	has a first line that fits a candidate                         a candidate that fits, or one that may fit
//	is in the journal, and its first line rules out all o.others   a candidate that may fit
//	is anything else                                               none: it is foreign
//
// In the third row, one that only may fit must be at least as specific as the first that fits, in the handlers' order.
func (o ownership) ownerOf(name string, candidates []LogTemplate) logOwner {
	if o.dir.files[name] != nil {
		return writtenByOneOf(candidates)
	}
	line, journaled := o.firstLine(name)
	otherMatches := slices.ContainsFunc(o.others, func(h layout.FileHandler) bool { return h.Matches(name) })
	if journaled && len(candidates) == 1 && !otherMatches {
		return writtenByOneOf(candidates)
	}
	fits, mayFit := splitByFit(candidates, name, line)
	if len(fits) > 0 {
		// If the line names the worker w1, w1.errors.log belongs to {worker}.errors.log, not to {app}.log.
		lessSpecific := func(t LogTemplate) bool { return layout.LiteralLen(t.Path) < layout.LiteralLen(fits[0].Path) }
		return writtenByOneOf(append(fits, slices.DeleteFunc(mayFit, lessSpecific)...))
	}
	mayHaveWritten := func(h layout.FileHandler) bool { return h.FitOf(name, line) != layout.DoesNotFit }
	if journaled && !slices.ContainsFunc(o.others, mayHaveWritten) {
		return writtenByOneOf(mayFit)
	}
	return logOwner{status: logForeign}
}

// splitByFit returns the templates that would write a line to the log with this name, and those for which the line lacks the
// value of a placeholder.
func splitByFit(templates []LogTemplate, name string, line []byte) (fits, mayFit []LogTemplate) {
	for _, t := range templates {
		switch (layout.FileHandler{Path: t.Path}).FitOf(name, line) {
		case layout.Fits:
			fits = append(fits, t)
		case layout.MayFit:
			mayFit = append(mayFit, t)
		}
	}
	return fits, mayFit
}

// firstLine returns the first line of a log's newest file that has one, and whether the journal knows that file. Another program may
// have taken a name that was once ours.
func (o ownership) firstLine(name string) (line []byte, journaled bool) {
	d, s := o.dir, o.dir.history.Base
	inCatalog := func(line []byte) bool {
		head := layout.HeadHash(line)
		return slices.ContainsFunc(s.CatalogEntries(name), func(g journal.CatalogEntry) bool { return g.HeadHash == head })
	}
	if info, err := d.root.Lstat(name); err == nil && info.Size > 0 {
		line, _ = d.readLineAt(name, 0) // a file that cannot be read proves nothing
		return line, inCatalog(line)
	}
	files, _ := o.listing.rotatedFiles(name)
	_, journaled = s.Files[name]
	for _, f := range slices.Backward(files) {
		journaled = f.MayBeNative() && f.Number > 0 && f.Number < s.NextGen(name)
		for _, form := range f.Forms() { // it may have been compressed since the listing
			line, _ = d.readLineAt(form, 0)
			if line != nil {
				return line, journaled || inCatalog(line)
			}
		}
	}
	return nil, journaled
}

// mostLenient returns a template that deletes and compresses only what each of the given ones would.
func mostLenient(templates []LogTemplate) LogTemplate {
	merged := templates[0]
	o := &merged.Options
	for _, t := range templates[1:] {
		o.KeepFiles = widerLimit(o.KeepFiles, t.Options.KeepFiles)
		o.MaxAge = widerLimit(o.MaxAge, t.Options.MaxAge)
		o.MaxTotalSize = widerLimit(o.MaxTotalSize, t.Options.MaxTotalSize)
		o.inBudget = o.inBudget && t.Options.inBudget
		if o.Compression != t.Options.Compression {
			o.Compression = layout.NoCompression
		}
	}
	return merged
}

// widerLimit returns the wider of two limits, where zero means none.
func widerLimit[T ~int | ~int64](a, b T) T {
	if a == 0 || b == 0 {
		return 0
	}
	return max(a, b)
}
