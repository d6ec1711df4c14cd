package join

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
)

const (
	appsDir        = "apps"
	standbysDir    = "standbys"
	standbyVersion = 1
)

// A Standby is a job that shares the directory of a master, and may take over.
type Standby struct {
	App       string   `json:"app"`
	Addresses []string `json:"addresses,omitempty"` // where it will listen then
}

type standbyFile struct {
	Version int `json:"version"`
	Standby
}

// entryPath hashes the name, which may be long, or differ from another only in case.
func (k KeyStore) entryPath(dir, name string) string {
	return filepath.Join(k.dir, dir, fmt.Sprintf("%.8x", sha256.Sum256([]byte(name))))
}

func (k KeyStore) entryPaths(dir string) (paths []string) {
	entries, _ := os.ReadDir(k.path(dir)) // missing before the first entry
	for _, e := range entries {
		paths = append(paths, filepath.Join(k.dir, dir, e.Name()))
	}
	return paths
}

// saveEntry writes a line, unless the file has it. It does not sync: after a power cut each job writes its entries again.
func saveEntry(path, line string) error {
	text := line + "\n"
	if old, _ := filesystem.ReadFile(path); string(old) == text {
		return nil
	}
	if err := filesystem.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return statefile.SaveUnsynced(path, []byte(text), statefile.ModePrivate)
}

// forApp returns t with another app and that app's secret.
func (k KeyStore) forApp(t Token, app string) (_ Token, err error) {
	t.App = app
	t.Secret, err = k.sign(t.Prefix, app)
	return t, err
}

func (k KeyStore) saveAppToken(current Token, app string) error {
	t, err := k.forApp(current, app)
	if err != nil {
		return err
	}
	return saveEntry(k.entryPath(appsDir, app), t.Encode())
}

// updateAppTokens derives every app's token from the current one. Workers may outlive their job, so that includes ended jobs.
func (k KeyStore) updateAppTokens(current Token) error {
	errs := []error{k.saveAppToken(current, current.App)}
	for _, path := range k.entryPaths(appsDir) {
		if old, err := ReadToken("", path); err == nil {
			errs = append(errs, k.saveAppToken(current, old.App))
		}
	}
	return errors.Join(errs...)
}

// Announce issues the token of a standby's app, and records its addresses. It does nothing while the master does not listen.
// A standby repeats the call, since the master may change.
func (k KeyStore) Announce(job string, s Standby) error {
	current, err := k.Token()
	if errors.Is(err, ErrNotListening) {
		return nil
	}
	if err == nil {
		text, _ := json.Marshal(standbyFile{standbyVersion, s}) // only strings and a number
		err = errors.Join(k.saveAppToken(current, s.App), saveEntry(k.entryPath(standbysDir, job), string(text)))
	}
	if err != nil {
		return fmt.Errorf("issue join token: %w", err)
	}
	return nil
}

// RemoveStandby records that a job has ended or taken over. An entry that stays only adds an unused address to tokens.
func (k KeyStore) RemoveStandby(job string) { _ = filesystem.Remove(k.entryPath(standbysDir, job)) }

// ClearStandbys removes the entries of killed jobs. Running ones announce themselves again.
func (k KeyStore) ClearStandbys() { _ = os.RemoveAll(k.path(standbysDir)) }

func loadStandby(path string) (s Standby, ok bool) {
	var file standbyFile
	found, err := statefile.Load(path, standbyVersion, &file)
	return file.Standby, found && err == nil
}

// TokenFileFor returns the token file for a process of a job and app, either of which may be "". That is the one of the job's
// own app if the job is a standby, else the one of app if it has had a job here, else the master's.
func (k KeyStore) TokenFileFor(job, app string) string {
	if s, isStandby := loadStandby(k.entryPath(standbysDir, job)); isStandby {
		app = s.App
	}
	current, err := k.Token()
	if err != nil || current.App == app {
		return k.TokenFile()
	}
	path := k.entryPath(appsDir, app)
	if _, err := ReadToken("", path); err != nil {
		return k.TokenFile()
	}
	return path
}

// ExportToken returns the token of [KeyStore.TokenFileFor] for a worker that cannot read that file, or ErrNotListening. A copy
// does not follow a takeover, so it lists the standbys' addresses after the master's.
func (k KeyStore) ExportToken(job, app string) (Token, error) {
	t, err := readIssued(k.TokenFileFor(job, app))
	if err != nil {
		return t, err
	}
	for _, path := range k.entryPaths(standbysDir) {
		s, _ := loadStandby(path)
		for _, address := range s.Addresses {
			if CheckAddress(address) == nil && !slices.Contains(t.Addresses, address) {
				t.Addresses = append(t.Addresses, address)
			}
		}
	}
	return t, nil
}
