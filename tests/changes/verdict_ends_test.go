//go:build unix

package changes

import (
	"bytes"
	"context"
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/internal/ui/commands"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// This file has the scenario steps for a worker's power loss, and for the ways in which findings end.

// cutPower simulates a worker's power loss. It rolls the buffer file back by some records, possibly past some that are
// already in the log, and drains it as if after a reboot.
func (s *scenario) cutPower() {
	s.trace("cut a worker's power")
	buffers, proxy := s.TempDir(), harness.StartProxy(s, strings.TrimPrefix(s.url, "nats://"))
	w := s.newWorker(func(c *publisher.Config) {
		c.BufferDir, c.NATS.URL, c.CloseTimeout = buffers, proxy.URL(), time.Millisecond
	})
	s.log(w, 5)
	files, _ := filepath.Glob(filepath.Join(buffers, "*.ring"))
	onDisk, err := os.ReadFile(files[0])
	testutil.Must(s, err)
	s.log(w, 5)
	proxy.Close()
	if s.oneIn(2) {
		w.Logger("a").Warn("written back in time")
		onDisk, err = os.ReadFile(files[0])
		testutil.Must(s, err)
	}
	w.Logger("a").Warn("never on the disk")
	ctx, cancel := context.WithTimeout(s.Context(), time.Millisecond)
	defer cancel()
	_ = w.Close(ctx)

	boot := []byte(machine.BootID())
	copy(onDisk[bytes.Index(onDisk, boot):], bytes.Repeat([]byte("0"), len(boot)))
	binary.LittleEndian.PutUint32(onDisk[2044:], crc32.Checksum(onDisk[:2044], crc32.MakeTable(crc32.Castagnoli)))
	cfg := sender.DrainConfig{Dir: s.TempDir()}
	cfg.NATS.URL = s.url
	testutil.Must(s, os.WriteFile(filepath.Join(cfg.Dir, filepath.Base(files[0])), onDisk, 0o600))
	report, err := sender.Drain(s.Context(), cfg)
	if err != nil || len(report.Runs) != 1 || !report.Runs[0].PowerLoss {
		s.Fatalf("drain: %+v, %v", report, err)
	}
	s.await(w.Identity().Run, func(r collector.RunStats) bool { return r.Ended })
	testutil.Must(s, s.collector.CatchUp(s.Context()))
	s.damaged, s.lost, s.lostAt = true, true, s.logged
	s.powerCuts++
}

// lossIsRetained reports whether records were lost, and the current handlers' files still cover the time of the loss.
func (s *scenario) lossIsRetained() bool {
	if !s.lost || !s.expiring {
		return s.lost
	}
	present := slices.DeleteFunc(s.jsonFiles(), func(path string) bool {
		return !slices.ContainsFunc(s.setup.handlers, func(h string) bool {
			name, _, _ := strings.Cut(h[strings.Index(h, "DIR")+3:], "?")
			pattern := regexp.MustCompile(`{\w+}`).ReplaceAllString(name, "*") + "*"
			ok, _ := filepath.Match(s.dir+pattern, path)
			return ok
		})
	})
	there := s.messages(present...)
	own := func(path string) bool { return strings.Contains(path, "app.jsonl.0") }
	if len(s.rotation.files) > 0 && slices.ContainsFunc(present, own) {
		// The handler and logrotate each delete only their own files, so older records can outlive those from the time of
		// the loss.
		before := slices.DeleteFunc(slices.Clone(s.expected), func(msg string) bool { return numberOf(msg) > s.lostAt })
		return len(before) > 0 && there[before[len(before)-1]]
	}
	return oldestOf(there) <= s.lostAt
}

// accept accepts the current findings, and marks the missing records as accepted in the ledger.
func (s *scenario) accept() {
	report, changed, err := commands.AcceptFindings(s.Context(), []string{s.dir}, "tester", "known", verify.Options{})
	testutil.Must(s, err)
	s.trace("accept, collector running:", s.collector != nil, report.Verdict)
	if !changed { // a copy is damaged, or retention has passed the loss
		s.checkVerdict()
		return
	}
	// A record that is left only in a filtered copy was accepted as missing, too.
	there := s.messages(slices.DeleteFunc(s.jsonFiles(), func(path string) bool {
		return !s.expiring && !s.setup.onlyWarn && filepath.Base(path) == "warn.jsonl"
	})...)
	s.accepted = map[string]bool{}
	for _, msg := range s.expected {
		s.accepted[msg] = !there[msg]
	}
	s.damaged, s.lost, s.killed, s.damages = false, false, false, nil
	s.acceptances++
	s.checkVerdict()
}

// passRetention logs until retention has deleted all existing files.
func (s *scenario) passRetention() {
	for n := range 2 + s.rotation.keep {
		s.start()
		if s.workers = append(s.workers, s.newWorker()); s.setup.logrotate || n < 3 {
			s.log(s.workers[0], 200)
		}
		s.closeWorkers()
		s.logrotate()
		s.stop()
	}
	s.start() // lets the collector notice what logrotate has deleted
	s.damaged, s.lost, s.damages = false, false, nil
	s.stop()
	s.checkVerdict()
	s.expiries++
}
