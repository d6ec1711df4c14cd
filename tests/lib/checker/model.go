package checker

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// A Period is a part of a log during which the handlers stayed the same.
type Period struct {
	// Witness names a JSON log in the directory that has exactly the period's records. If it is "", the files may have got
	// any lines, as after a kill that also lost the journal.
	Witness string
	Outputs []Output
}

// CheckOutputs compares each file of a directory's handlers with a model: the records of each period, filtered and formatted
// for that period's outputs. It returns how many lines it compared. Use [Check] to compare the main log with the ledgers.
func CheckOutputs(dir string, periods ...Period) (compared int, err error) {
	want := map[string]*expectedLines{}
	afterGap := false
	for _, p := range periods {
		if p.Witness == "" {
			afterGap = true
			for _, e := range want {
				e.blocks = append(e.blocks, nil)
			}
			continue
		}
		witness, err := readLines(filepath.Join(dir, p.Witness))
		if err != nil {
			return 0, err
		}
		var r record
		for _, line := range witness {
			r.members, err = members(r.members[:0], []byte(line))
			if err := errors.Join(err, r.decode()); err != nil {
				return 0, fmt.Errorf("%s: %w: %.80q", p.Witness, err, line)
			}
			for _, o := range p.Outputs {
				name := o.fileFor(&r)
				if want[name] == nil {
					want[name] = newExpectedLines(afterGap)
				}
				if filters[o.Filter](&r) {
					want[name].add(o.format(&r, line))
					compared++
				}
			}
		}
	}
	for _, name := range sortedKeys(want) {
		got, problem := readLines(filepath.Join(dir, name))
		if problem == nil {
			problem = want[name].match(got)
		}
		if problem != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", name, problem))
		}
	}
	return compared, err
}

// readLines returns the lines of all generations of a log, without stacks, and with standard text reduced by [essentials].
func readLines(path string) (lines []string, err error) {
	files, err := Generations(path)
	for _, file := range files {
		err = errors.Join(err, eachLine(file, func(_ position, line []byte, terminated bool) {
			switch text := string(line); {
			case !terminated:
				lines = append(lines, "torn: "+text)
			case !strings.HasPrefix(text, "    "):
				lines = append(lines, essentials(text))
			}
		}))
	}
	return lines, err
}

// expectedLines is a file's content: blocks of consecutive lines. Any lines may come between two blocks.
type expectedLines struct{ blocks [][]string }

func newExpectedLines(afterGap bool) *expectedLines {
	if afterGap {
		return &expectedLines{make([][]string, 2)}
	}
	return &expectedLines{make([][]string, 1)}
}

func (e *expectedLines) add(line string) {
	last := len(e.blocks) - 1
	e.blocks[last] = append(e.blocks[last], line)
}

func (e *expectedLines) match(got []string) error {
	at := 0
	for i, block := range e.blocks {
		if i > 0 && i == len(e.blocks)-1 {
			at = max(at, len(got)-len(block))
		} else if i > 0 {
			at += indexOfBlock(got[at:], block)
		}
		for _, want := range block {
			if at == len(got) {
				return fmt.Errorf("ends after %d records, want %.300q next", at, want)
			}
			if got[at] != want {
				return fmt.Errorf("record %d: got %.300q, want %.300q", at+1, got[at], want)
			}
			at++
		}
	}
	if at < len(got) {
		return fmt.Errorf("record %d: got %.300q, want the end", at+1, got[at])
	}
	return nil
}

// indexOfBlock returns where block is in lines. If it is not, it returns the most telling place to compare them.
func indexOfBlock(lines, block []string) int {
	for i := range len(lines) - len(block) + 1 {
		if slices.Equal(lines[i:i+len(block)], block) {
			return i
		}
	}
	return max(0, slices.Index(lines, block[0]))
}
