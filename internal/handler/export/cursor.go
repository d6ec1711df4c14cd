package export

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/pkg/record"
)

// Resume reads the JSON file at path from a saved cursor. began is where this start of the collector began to write.
func Resume(path string, f record.Filter, saved layout.Place, began layout.Place) *reader.Tail {
	if saved.Generation == began.Generation && saved.Offset > began.Offset {
		saved = began // a power cut took the rest; what is written there now is new
	}
	return reader.NewTail(path, f, saved)
}

// Load reads a state file whose "version" is at most the given one. A missing or empty file leaves state as it is.
func Load(path string, version int, state any) error {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(text) == 0 {
		return nil
	} else if err != nil {
		return err
	}
	var head struct{ Version int }
	if json.Unmarshal(text, &head) == nil && head.Version > version {
		return fmt.Errorf("%s has version %d, from a newer logbraid", path, head.Version)
	}
	return json.Unmarshal(text, state)
}

// Save replaces a state file. After a crash or a power cut it holds the old state or the new one.
func Save(path string, state any) error {
	text, err := json.Marshal(state)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(path+".tmp", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(append(text, '\n'))
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
