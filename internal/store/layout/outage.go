package layout

import (
	"fmt"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
)

const outageVersion = 1

// An Outage is a period in which a running collector cannot receive or write records. The collector keeps it in outageFile while it
// lasts. Readers need that file, because the records wait in buffers that they cannot see.
type Outage struct {
	Version int       `json:"version"`
	Since   time.Time `json:"since"`
	Reason  string    `json:"reason"`
	Until   time.Time `json:"until,omitzero"` // zero while it lasts, and therefore in outageFile
}

// HangReason is the Reason of an outage in which the collector's writes hang.
const HangReason = "a write to the log has not returned; check its disk or file server"

// OpenHangMark opens what a collector locks exclusively, with [filesystem.PlainLock], while its writes hang. It cannot write
// outageFile then, but a frozen volume still takes locks. The mark is the state directory, which Windows cannot lock.
func OpenHangMark(dir string) (*os.File, error) { return filesystem.Open(StatePath(dir)) }

// readHang returns the outage of a collector whose writes hang. It has begun with the last commit.
func readHang(dir string) (_ Outage, found bool) {
	mark, err := OpenHangMark(dir)
	if err != nil {
		return Outage{}, false
	}
	defer mark.Close()
	journal, err := os.Stat(StatePath(dir, JournalFile))
	if err != nil {
		return Outage{}, false
	}
	return Outage{Since: journal.ModTime(), Reason: HangReason}, filesystem.PlainLock.HeldExclusively(mark)
}

// SaveOutage replaces the directory's outage. The caller must hold the directory's lock.
func SaveOutage(dir string, since time.Time, reason string) error {
	path := StatePath(dir, outageFile)
	err := statefile.SaveJSONUnsynced(path, Outage{Version: outageVersion, Since: since, Reason: reason}, statefile.ModeShared)
	if !filesystem.IsDiskFull(err) {
		return err
	}
	f, err := filesystem.OpenFile(path, os.O_WRONLY|os.O_CREATE, statefile.ModeShared) // an empty file needs no room
	if err != nil {
		return err
	}
	return f.Close()
}

// RemoveOutage ends the directory's outage, if it has one. The caller must hold the directory's lock.
func RemoveOutage(dir string) error {
	return filesystem.IgnoreMissing(os.Remove(StatePath(dir, outageFile)))
}

// ReadOutage returns the outage of the collector that is running on a directory, if it has one.
func ReadOutage(dir string) (_ Outage, found bool) {
	path := StatePath(dir, outageFile)
	info, err := os.Stat(path)
	if err != nil {
		return readHang(dir)
	}
	o := Outage{Since: info.ModTime(), Reason: "its disk may be full"} // for an empty file
	found, _ = statefile.Load(path, outageVersion, &o)
	_, running := filesystem.ReadLockHolder(StatePath(dir, LockFile)) // a killed collector leaves the file
	return o, found && running
}

// Note describes the outage to a reader of the directory.
func (o Outage) Note(dir string) string {
	return fmt.Sprintf("records have not been arriving in %s since %s: %s", dir, o.Since.UTC().Format(time.RFC3339), o.Reason)
}
