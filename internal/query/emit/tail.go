package emit

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/query/source"
)

// A TailBuffer keeps the last matches of a log that cannot be read backwards.
type TailBuffer struct {
	Limit int // how many matches to keep; 0 passes everything through
	Show  func(source.Result) error
	Held  []source.Result
}

// Add holds a record, or shows it if there is no limit.
func (b *TailBuffer) Add(f source.Result) error {
	if b.Limit == 0 {
		return b.Show(f)
	}
	f.Line = bytes.Clone(f.Line)
	b.Held = append(b.Held, f)
	return nil
}

// Flush shows the last matches with their context, and passes later records through.
func (b *TailBuffer) Flush() error {
	from := len(b.Held)
	for ; from > 0; from-- {
		// Once there are enough matches, go back only through the context of the oldest.
		if b.Limit <= 0 && (b.Held[from-1].Match || b.Held[from].AfterGap) {
			break
		}
		if b.Held[from-1].Match {
			b.Limit--
		}
	}
	held := b.Held[from:]
	b.Held = nil
	b.Limit = 0
	for i, f := range held {
		f.AfterGap = f.AfterGap && i > 0
		if err := b.Show(f); err != nil {
			return err
		}
	}
	return nil
}
