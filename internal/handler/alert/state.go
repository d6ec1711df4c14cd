package alert

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/query/overview"
	"github.com/logbraid/logbraid/internal/store/logdir"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

const version = 1

// state is what a new start must know.
type state struct {
	Version int              `json:"version"`
	File    string           `json:"file"`
	Place   logdir.Place     `json:"place"`
	Groups  []overview.Group `json:"groups"`
	Sending string           `json:"sending,omitempty"` // a message that is on its way

	Told []overview.Group `json:"told,omitempty"` // version 0 has these instead of Groups, and no Place
}

func (a *Alert) path() string { return filepath.Join(a.dir, ".logbraid", "alerts.json") }

// load goes on where the last start has ended. Without its state it begins where this start has begun to write.
func (a *Alert) load(began logdir.Place) {
	var s state
	text, err := os.ReadFile(a.path())
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	if err == nil && s.Version > version {
		err = fmt.Errorf("version %d is of a newer logbraid", s.Version)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		a.Diagnostics.Warn("cannot read which alerts were sent; each group counts as new", "error", err)
		s = state{}
	}
	if s.Sending != "" {
		a.Diagnostics.Warn("the last start ended while it sent an alert; it may not have arrived", "alert", s.Sending)
	}
	for i := range s.Told {
		s.Told[i].Told = true
	}
	for _, g := range append(s.Groups, s.Told...) {
		a.groups.Put(&g)
	}
	if s.File != a.file {
		s.Place = began
	} else if s.Place.Generation == began.Generation {
		s.Place.Offset = min(s.Place.Offset, began.Offset) // a power cut may have taken the rest
	}
	a.tail = reader.NewTail(filepath.Join(a.dir, a.file), record.Filter{Level: a.Level}, s.Place)
	a.save("")
}

func (a *Alert) save(sending string) {
	a.saved = time.Now()
	groups, _ := a.groups.List()
	text, err := json.Marshal(state{Version: version, File: a.file, Place: a.tail.Place, Groups: groups, Sending: sending})
	if err == nil {
		temporary := a.path() + ".tmp"
		if err = os.WriteFile(temporary, text, 0o600); err == nil {
			err = os.Rename(temporary, a.path())
		}
	}
	if err != nil {
		a.Diagnostics.Warn("cannot note which alerts were sent; a new start may send them again", "error", err)
	}
}
