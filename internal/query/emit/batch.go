package emit

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/source"
)

// A lineBatch is the Batch of a request that shows its records.
type lineBatch struct {
	strict  bool
	checker jsonline.Picker
	text    []byte
	emit    func(line []byte) error
}

func (b *lineBatch) Add(line []byte) bool {
	if b.strict && !b.checker.Pick(line) {
		return false
	}
	b.text = append(append(b.text, line...), '\n')
	return true
}

func (b *lineBatch) Flush() error {
	text := b.text
	b.text = b.text[:0]
	for line := range bytes.Lines(text) {
		if err := b.emit(line[:len(line)-1]); err != nil {
			return err
		}
	}
	return nil
}

// MakeBatch returns a batch of the sink, or else one that emits its records when it is flushed.
func (e *Emitter) MakeBatch() source.Batch {
	if e.NewBatch != nil {
		return e.NewBatch()
	}
	return &lineBatch{strict: !e.SkipValidation && !e.Throttled, emit: e.emitMatch}
}
