package logdir

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// quarantineRange copies a byte range of a file to NAME.damaged-N and syncs the copy, so that truncating the range destroys no
// data.
func (d *Dir) quarantineRange(name string, h filesystem.Handle, from, to int64, why string) error {
	kept, err := d.quarantineName(name)
	if err != nil {
		return err
	}
	template, err := h.Stat()
	if err != nil {
		return err
	}
	out, err := createLike(d.root, kept, template)
	if err != nil {
		return err
	}
	_, err = io.Copy(struct{ io.Writer }{out}, io.NewSectionReader(h, from, to-from))
	if err == nil {
		err = out.Sync()
	}
	err = errors.Join(err, out.Close())
	if err == nil {
		err = d.root.Sync(path.Dir(kept))
	}
	if err != nil {
		_ = d.root.Remove(kept)
		return fmt.Errorf("save the end of %s: %w", name, err)
	}
	d.opts.OnEvent(Event{
		Kind:         Quarantined,
		Path:         d.absPath(name),
		NewPath:      d.absPath(kept),
		ExpectedSize: from,
		ActualSize:   to,
		Detail:       why,
	})
	return nil
}

// quarantineFile renames a file to NAME.damaged-N, and returns the new name.
func (d *Dir) quarantineFile(name string) (kept string, err error) {
	kept, err = d.quarantineName(name)
	if err == nil {
		err = d.root.Rename(name, kept)
	}
	if err != nil {
		return "", fmt.Errorf("put %s aside: %w", name, err)
	}
	return kept, nil
}

// quarantineName returns the first NAME.damaged-N that does not exist.
func (d *Dir) quarantineName(name string) (string, error) {
	for n := 1; ; n++ {
		kept := layout.DamagedName(name, n)
		_, err := d.root.Lstat(kept)
		if errors.Is(err, fs.ErrNotExist) {
			return kept, nil
		}
		if err != nil {
			return "", fmt.Errorf("keep %s aside: %w", name, err)
		}
	}
}

// endOfLastLine returns the offset just after the last newline in the first size bytes, or 0 if there is none.
func endOfLastLine(h filesystem.Handle, size int64) (int64, error) {
	buf := make([]byte, min(size, 64<<10))
	for end := size; end > 0; {
		begin := max(0, end-int64(len(buf)))
		p := buf[:end-begin]
		if n, err := h.ReadAt(p, begin); n < len(p) {
			if err == nil || err == io.EOF {
				err = io.ErrUnexpectedEOF
			}
			return 0, err
		}
		if i := bytes.LastIndexByte(p, '\n'); i >= 0 {
			return begin + int64(i) + 1, nil
		}
		end = begin
	}
	return 0, nil
}
