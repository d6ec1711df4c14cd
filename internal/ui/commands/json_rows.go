package commands

import (
	"bufio"
	"bytes"
	"io"
	"iter"

	"github.com/logbraid/logbraid/internal/ui/cli"
)

// writeJSONWithRows writes what [cli.WriteJSON] would if the empty list under a top-level key of object held rows. It keeps
// only a few rows in memory.
func writeJSONWithRows[T any](w io.Writer, object any, key string, rows iter.Seq[T]) error {
	var encoded bytes.Buffer
	if err := cli.WriteJSON(&encoded, object); err != nil {
		return err
	}
	member := "\n  \"" + key + `": ` // no string has a raw newline
	before, after, _ := bytes.Cut(encoded.Bytes(), []byte(member+"[]"))
	out := bufio.NewWriter(w)
	out.Write(before)
	out.WriteString(member)
	if err := writeRows(out, rows, "\n  "); err != nil {
		return err
	}
	out.Write(after)
	return out.Flush()
}

// writeJSONRows is writeJSONWithRows for a bare list.
func writeJSONRows[T any](w io.Writer, rows iter.Seq[T]) error {
	out := bufio.NewWriter(w)
	if err := writeRows(out, rows, "\n"); err != nil {
		return err
	}
	out.WriteString("\n")
	return out.Flush()
}

// writeRows writes a JSON list. newline includes the list's indentation.
func writeRows[T any](out *bufio.Writer, rows iter.Seq[T], newline string) error {
	const rowsPerBatch = 64
	var encoded bytes.Buffer
	separator, end := "[", "[]"
	for batch := range inBatches(rows, rowsPerBatch) {
		encoded.Reset()
		if err := cli.WriteJSON(&encoded, batch); err != nil {
			return err
		}
		items := encoded.Bytes()[len("[") : encoded.Len()-len("\n]\n")]
		out.WriteString(separator)
		if _, err := out.Write(bytes.ReplaceAll(items, []byte("\n"), []byte(newline))); err != nil {
			return err
		}
		separator, end = ",", newline+"]"
	}
	_, err := out.WriteString(end)
	return err
}

// inBatches is [slices.Chunk] for a sequence. It reuses the slice.
func inBatches[T any](values iter.Seq[T], size int) iter.Seq[[]T] {
	return func(yield func([]T) bool) {
		var batch []T
		for v := range values {
			if len(batch) == size {
				if !yield(batch) {
					return
				}
				batch = batch[:0]
			}
			batch = append(batch, v)
		}
		if len(batch) > 0 {
			yield(batch)
		}
	}
}
