//go:build unix

package changes

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// This file has the scenario steps that change the log files. They read the files with the standard library only.

// A fileDamage is damage to one file.
type fileDamage struct {
	messages    []string // that the file held before
	fresh       bool     // no collector has run since
	olderExists func() bool
}

func (s *scenario) jsonFiles() (paths []string) {
	testutil.Must(s, filepath.WalkDir(s.dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Name()[0] != '.' && strings.Contains(e.Name(), ".jsonl") && !strings.Contains(e.Name(), ".damaged") {
			paths = append(paths, path)
		}
		return err
	}))
	return paths
}

// messages returns the messages of all readable worker records in the given files.
func (s *scenario) messages(paths ...string) map[string]bool {
	found := map[string]bool{}
	for _, path := range paths {
		text, _ := os.ReadFile(path)
		if z, err := gzip.NewReader(bytes.NewReader(text)); err == nil {
			text, _ = io.ReadAll(z)
		}
		for line := range bytes.Lines(text) {
			var r struct{ Msg string }
			if json.Unmarshal(line, &r) == nil && strings.HasPrefix(r.Msg, "record ") {
				found[r.Msg] = true
			}
		}
	}
	return found
}

func oldestOf(messages map[string]bool) int {
	oldest := math.MaxInt
	for msg := range messages {
		oldest = min(oldest, numberOf(msg))
	}
	return oldest
}

func numberOf(msg string) int {
	n, _ := strconv.Atoi(strings.TrimPrefix(msg, "record "))
	return n
}

// siblings returns the files of the same log as path.
func (s *scenario) siblings(path string) []string {
	log, _, _ := strings.Cut(path, ".jsonl")
	return slices.DeleteFunc(s.jsonFiles(), func(p string) bool { return !strings.HasPrefix(p, log+".jsonl") })
}

func (s *scenario) damageFile(path, how string, do func() error) {
	s.trace(how, filepath.Base(path))
	had := s.messages(path)
	if err := do(); !errors.Is(err, fs.ErrNotExist) {
		testutil.Must(s, err)
	}
	s.damaged = true
	s.damages = append(s.damages, fileDamage{slices.Collect(maps.Keys(had)), s.collector == nil, func() bool {
		files := s.siblings(path)
		// The handler and logrotate each delete only their own files. Return false if either may have reached this one.
		own := slices.DeleteFunc(slices.Clone(files), func(p string) bool { return !strings.Contains(p, ".jsonl.0") })
		moved := slices.DeleteFunc(slices.Clone(files), func(p string) bool { return !slices.Contains(s.rotation.files, p) })
		for _, kept := range [][]string{own, moved} {
			if len(kept) > 0 && oldestOf(s.messages(kept...)) >= oldestOf(had) {
				return false
			}
		}
		return oldestOf(s.messages(files...)) < oldestOf(had)
	}})
}

// damageFiles deletes, truncates or removes a line from one file, or from several consecutive ones.
func (s *scenario) damageFiles() {
	all := s.jsonFiles()
	first, how := s.rand.IntN(len(all)), s.rand.IntN(5)
	for _, path := range all[first:min(len(all), first+[]int{1, 1, 3, 100}[s.rand.IntN(4)])] {
		if s.isOldestOfLogrotate(path) {
			continue // its deletion is indistinguishable from logrotate's own retention
		}
		text, err := os.ReadFile(path)
		testutil.Must(s, err)
		lines := slices.Collect(bytes.Lines(text))
		if len(lines) == 0 {
			continue
		}
		at := s.rand.IntN(len(lines))
		switch how {
		case 0:
			s.damageFile(path, "delete", func() error { return os.Remove(path) })
		case 1:
			s.damageFile(path, "empty", func() error { return os.Truncate(path, 0) })
		case 2:
			s.damageFile(path, "cut anywhere", func() error { return os.Truncate(path, int64(s.rand.IntN(len(text)))) })
		case 3:
			s.damageFile(path, "cut at a line", func() error { return os.WriteFile(path, bytes.Join(lines[:at], nil), 0) })
		default:
			s.damageFile(path, "remove a line of", func() error { return os.WriteFile(path, bytes.Join(slices.Delete(lines, at, at+1), nil), 0) })
		}
	}
}

func (s *scenario) deleteActive() {
	active := slices.DeleteFunc(s.jsonFiles(), func(p string) bool { return filepath.Ext(p) != ".jsonl" })
	if len(active) > 0 {
		path := active[s.rand.IntN(len(active))]
		s.damageFile(path, "delete while running", func() error { return os.Remove(path) })
	}
}

// deleteDirectory simulates rm -r just before the collector stops.
func (s *scenario) deleteDirectory() {
	s.closeWorkers()
	s.trace("rm -r")
	testutil.Must(s, os.Rename(s.dir, filepath.Join(s.TempDir(), "deleted")))
	s.damaged, s.rotation.files = true, nil
	c := s.collector
	if s.stop(); c.Stats().SinceStart.Complete() {
		s.Fatal("the collector has not noticed that its directory was deleted")
	}
}

// A logrotation simulates logrotate, with notifempty: its configuration, and the files that it has rotated out of app.jsonl.
type logrotation struct {
	dated, compress, create bool
	keep                    int

	files []string // the newest first
	days  int
}

func (s *scenario) isOldestOfLogrotate(path string) bool {
	files := s.rotation.files
	return len(files) > 0 && path == files[len(files)-1]
}

func (s *scenario) logrotate() {
	l, log := &s.rotation, filepath.Join(s.dir, "app.jsonl")
	text, _ := os.ReadFile(log)
	if !s.setup.logrotate || len(text) == 0 {
		return
	}
	s.trace("logrotate")
	l.files = slices.DeleteFunc(l.files, func(path string) bool { _, err := os.Stat(path); return err != nil })
	s.compressNewest() // delaycompress
	for i, path := range slices.Backward(l.files) {
		if rest, counted := strings.CutPrefix(path, log+"."); counted {
			number := strings.TrimSuffix(rest, ".gz")
			n, _ := strconv.Atoi(number)
			l.files[i] = fmt.Sprintf("%s.%d%s", log, n+1, rest[len(number):])
			testutil.Must(s, os.Rename(path, l.files[i]))
		}
	}
	newest := log + ".1"
	if l.days++; l.dated {
		newest = log + time.Date(2026, 12, 28+l.days, 0, 0, 0, 0, time.UTC).Format("-20060102")
	}
	l.files = slices.Insert(l.files, 0, newest)
	if s.collector == nil && s.oneIn(3) { // copytruncate, which is harmless only while nothing is written
		testutil.Must(s, errors.Join(os.WriteFile(newest, text, 0o640), os.Truncate(log, 0)))
	} else if testutil.Must(s, os.Rename(log, newest)); l.create {
		f, err := os.OpenFile(log, os.O_CREATE, 0o640)
		testutil.Must(s, errors.Join(err, f.Close()))
	}
	if s.collector == nil && s.oneIn(2) {
		s.compressNewest()
	}
	for ; len(l.files) > l.keep; l.files = l.files[:len(l.files)-1] {
		testutil.Must(s, os.Remove(l.files[len(l.files)-1]))
		s.expiring = true
	}
}

func (s *scenario) compressNewest() {
	l := &s.rotation
	if !l.compress || len(l.files) == 0 || filepath.Ext(l.files[0]) == ".gz" {
		return
	}
	text, err := os.ReadFile(l.files[0])
	testutil.Must(s, err)
	testutil.Must(s, errors.Join(os.WriteFile(l.files[0]+".gz", testutil.Gzip(text), 0o640), os.Remove(l.files[0])))
	l.files[0] += ".gz"
}
