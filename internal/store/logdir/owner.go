package logdir

import (
	"slices"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// ownership decides whose a log is, during one pass of retention.
type ownership struct {
	dir     *Dir
	listing listCache
	others  []layout.FileHandler // former handlers, and those without placeholders
}

func (d *Dir) newOwnership(l listCache) ownership {
	handlers, _ := layout.ReadHandlers(d.path)
	handlers = append(handlers, layout.FileHandler{Path: layout.RejectedLog})
	for path := range d.opts.Retention {
		handlers = append(handlers, layout.FileHandler{Path: path}) // during Open, the saved list is that of the previous start
	}
	others := slices.DeleteFunc(handlers, func(h layout.FileHandler) bool {
		return slices.ContainsFunc(d.templates, func(t LogTemplate) bool { return t.Path == h.Path })
	})
	return ownership{dir: d, listing: l, others: others}
}

// candidates returns the templates that a log may belong to, judging by its name.
func (o ownership) candidates(name string) []LogTemplate {
	if slices.ContainsFunc(o.others, func(h layout.FileHandler) bool { return h.Path == name }) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(o.dir.templates), func(t LogTemplate) bool {
		return !layout.FileHandler{Path: t.Path}.Matches(name) || !t.MayOwn(name)
	})
}

// ownersOf returns the template that wrote a log, or several if one of them did. It returns none if the log may be another
// program's, a copy, or a former handler's.
//
// A name proves nothing. The journal shows that logbraid wrote a file, but not with which handler. The first line shows both,
// if it has the values of the placeholders.
func (o ownership) ownersOf(name string) []LogTemplate {
	candidates := o.candidates(name)
	if o.dir.files[name] != nil {
		return candidates // MayOwn has left the one that writes it
	}
	line, journaled := o.firstLine(name)
	formerMatches := slices.ContainsFunc(o.others, func(h layout.FileHandler) bool { return h.Matches(name) })
	if journaled && len(candidates) == 1 && !formerMatches {
		return candidates
	}
	var proven, possible []LogTemplate
	for _, t := range candidates {
		switch (layout.FileHandler{Path: t.Path}).FitOf(name, line) {
		case layout.Fits:
			proven = append(proven, t)
		case layout.MayFit:
			possible = append(possible, t)
		}
	}
	if len(proven) > 0 {
		// If the line names the worker w1, w1.errors.log belongs to {worker}.errors.log, not to {app}.log.
		lessSpecific := func(t LogTemplate) bool { return layout.LiteralLen(t.Path) < layout.LiteralLen(proven[0].Path) }
		return append(proven, slices.DeleteFunc(possible, lessSpecific)...)
	}
	mayHaveWritten := func(h layout.FileHandler) bool { return h.FitOf(name, line) != layout.DoesNotFit }
	if !journaled || slices.ContainsFunc(o.others, mayHaveWritten) {
		return nil
	}
	return possible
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
