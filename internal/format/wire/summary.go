package wire

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// warnLevel is record.Warn, whose package imports this one.
const warnLevel = 4

// exitedPrefix begins, at its logger, the only record below warnLevel that can report a death.
const exitedPrefix = `"` + OwnLogger + `","msg":"` + MsgProgramExited

// A Summary is what the collector's counters need of some lines. [Batch.Summarize] makes it while it checks them,
// which saves the writer a second pass.
type Summary struct {
	Levels       [len(jsonline.LevelNames)]uint64 // the number of lines, by level
	MayHaveDeath bool                             // few lines that report no death set it
}

// SummaryOf returns the summary of checked lines.
func SummaryOf(lines []byte) (s Summary) {
	for line := range bytes.Lines(lines) {
		level, loggerAt := jsonline.ScanLevel(line)
		s.add(level, line, loggerAt)
	}
	return s
}

// add counts a line, given the results of [jsonline.ScanLevel].
func (s *Summary) add(level int8, line []byte, loggerAt int) {
	s.Levels[level]++
	if level >= warnLevel {
		s.checkForDeath(line[loggerAt:])
	} else if bytes.HasPrefix(line[loggerAt:], []byte(exitedPrefix)) {
		s.MayHaveDeath = true
	}
}

func (s *Summary) checkForDeath(rest []byte) {
	begins := func(prefix string) bool { return len(rest) >= len(prefix) && string(rest[:len(prefix)]) == prefix }
	const rootMsg = `"","msg":"`
	switch {
	case begins(`"` + OwnLogger + `"`), begins(`"` + CommandLogger + `"`),
		begins(rootMsg + PanicMsgPrefix), begins(rootMsg + MsgProgramFailed):
		s.MayHaveDeath = true
	}
}
