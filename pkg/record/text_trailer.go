package record

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A trailerCache keeps the last line's trailer, which all lines of a batch share. Unlike a [jsonline.TrailerScanner] it
// never allocates, since [AppendText] makes one for each line.
type trailerCache struct {
	text                      [128]byte // from ,"app": through ,"seq":
	size, workerAt, workerEnd int       // in text
}

// scan returns a line's worker and where its trailer begins, if the names in it need no quotes; otherwise 0.
func (c *trailerCache) scan(line []byte) (worker []byte, start int) {
	_, end, ok := jsonline.ScanSeq(line)
	if !ok {
		return nil, 0
	}
	if c.size > 0 && bytes.HasSuffix(line[:end], c.text[:c.size]) {
		start = end - c.size
		return line[start+c.workerAt : start+c.workerEnd], start
	}
	rest, hasSeq := bytes.CutSuffix(line[:end], []byte(`","seq":`))
	rest, hasRun := bytes.CutSuffix(rest[:bareSuffixStart(rest)], []byte(`","run":"`))
	workerAt, workerEnd := bareSuffixStart(rest), len(rest)
	rest, hasWorker := bytes.CutSuffix(rest[:workerAt], []byte(`","worker":"`))
	rest, hasApp := bytes.CutSuffix(rest[:bareSuffixStart(rest)], []byte(`,"app":"`))
	hasIdentity := hasRun && hasWorker && hasApp
	if !hasSeq || !hasIdentity {
		return nil, 0
	}
	start = len(rest)
	if end-start <= len(c.text) {
		c.size = copy(c.text[:], line[start:end])
		c.workerAt, c.workerEnd = workerAt-start, workerEnd-start
	}
	return line[workerAt:workerEnd], start
}

func bareSuffixStart(b []byte) int {
	i := len(b)
	for i > 0 && isBareByte[b[i-1]] {
		i--
	}
	return i
}
