package filesystem

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"
)

// A Holder is who a lock file names. The file has a sentence for people, all that older versions write and read, and
// then this as JSON.
type Holder struct {
	ID       string  `json:"id"` // of one time that the lock was taken
	Process  int     `json:"process"`
	Since    int64   `json:"since"` // in Unix seconds
	Machine  Machine `json:"machine"`
	Device   uint64  `json:"device"` // of the mount: two mounts of one share may not see each other's locks
	Shared   bool    `json:"shared"` // see MayBeShared
	Beat     uint64  `json:"beat"`
	Released bool    `json:"released,omitempty"`

	sentence string // of an older version
}

const (
	textAt       = 1 // Windows locks the first byte against reading
	sentenceSize = 100
	textSize     = 1000 // fixed, so that one write replaces all of it and needs no new space
)

func holderAt(path string) Holder {
	dir := filepath.Dir(path)
	info, _ := infoOf(os.Stat(dir)) // opening the lock reports it
	return Holder{
		ID: rand.Text(), Process: os.Getpid(), Since: time.Now().Unix(),
		Machine: ThisMachine(), Device: info.ID.Device, Shared: MayBeShared(dir),
	}
}

func (h Holder) String() string {
	if h.ID == "" {
		return cmp.Or(h.sentence, "another process")
	}
	return fmt.Sprintf("process %d since %s on host %s", h.Process, time.Unix(h.Since, 0).UTC().Format(time.RFC3339), h.Machine.Host)
}

func (h Holder) text() []byte {
	fields, _ := json.Marshal(h) // only strings and numbers
	return fmt.Appendf(nil, "%-*s\n", textSize-1, fmt.Sprintf("%-*s\n%s", sentenceSize, h, fields))
}

func readHolder(f io.ReaderAt) (h Holder) {
	text := make([]byte, textSize)
	n, _ := f.ReadAt(text, textAt) // it may be about to be written
	sentence, fields, _ := bytes.Cut(text[:n], []byte{'\n'})
	if json.Unmarshal(fields, &h) != nil {
		return Holder{sentence: string(bytes.TrimSpace(sentence))}
	}
	return h
}

// cannotSee reports whether another holder may be alive although h gets the lock.
func (h Holder) cannotSee(other Holder) bool {
	sameLocks := h.Machine.Same(other.Machine) && h.Device == other.Device
	return other.ID != "" && !other.Released && (h.Shared || other.Shared) && !sameLocks
}

// HolderOf reports who holds the lock file at path now. It changes nothing, and needs read access only.
func HolderOf(path string) (h Holder, held bool) {
	f, err := os.OpenFile(path, os.O_RDONLY|openFlags, 0)
	if err != nil {
		return Holder{}, false
	}
	defer f.Close()
	h = readHolder(f)
	if free, err := tryLock(f, false); free {
		_ = unlock(f) // Close follows
	} else if err == nil {
		return h, true
	}
	info, err := f.Stat()
	return h, err == nil && holderAt(path).cannotSee(h) && time.Since(info.ModTime()).Abs() < leaseTime
}
