package timeindex

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"unsafe"

	"github.com/logbraid/logbraid/internal/codec/outcome"
)

// A cache file consists of the magic line, the fields in the order of [cacheFile.encodeOrDecode], and a CRC-32 of both. Numbers are
// uvarints; a string or list is preceded by its length. The format is binary because decoding JSON would cost more than
// reading a job.
//
// Also increase the version in the magic line when the way that lines are counted changes.
const magic = "logbraid index 2\n"

// cacheFile is the content of a cache file.
type cacheFile struct {
	LogSize    int64 // of the log file, in stored bytes
	logModTime int64 // the log file's modification time, in Unix nanoseconds
	Zones      []*Summary
}

func (f *cacheFile) encodeOrDecode(c *coder) {
	codeNumbers(c, &f.LogSize, &f.logModTime)
	codeList(c, &f.Zones, func(item **Summary) {
		if c.decoding {
			*item = new(Summary)
		}
		z := *item
		codeNumbers(c, &z.From, &z.To)
		codeNumbers(c, &z.EndChecksum)
		codeNumbers(c, &z.InvalidLines, &z.TooLongLines)
		codeNumbers(c, &z.LastSeq)
		c.text(&z.OldestTime, &z.NewestTime, &z.LastRun, &z.BoundaryLine)
		codeList(c, &z.Jobs, func(s *JobCounts) {
			codeNumbers(c, &s.Records, &s.Warnings, &s.Errors)
			c.text(&s.Job, &s.FirstTime, &s.NewestTime, &s.LastOutputTime)
			codeList(c, &s.ProcessExits, func(p *outcome.Process) {
				c.text(&p.Run)
				codeNumbers(c, &p.PID)
				c.flag(&p.Unreported)
			})
			s.Runs.encodeOrDecode(c)
		})
	})
}

// estimateSize returns a little more than the usual size of the encoded file.
func (f cacheFile) estimateSize() (size int) {
	const perZone, perJob, perExit = 128, 128, 32
	for _, z := range f.Zones {
		size += perZone + len(z.BoundaryLine)
		for _, counts := range z.Jobs {
			size += perJob + perExit*len(counts.ProcessExits) + counts.Runs.Size()
		}
	}
	return size
}

func (f cacheFile) encode() []byte {
	c := coder{data: append(make([]byte, 0, f.estimateSize()), magic...)}
	f.encodeOrDecode(&c)
	return binary.LittleEndian.AppendUint32(c.data, crc32.ChecksumIEEE(c.data))
}

// decode returns the zero value for a file that is damaged or of another version. The result shares the memory of data.
func decode(data []byte) (s cacheFile) {
	end := max(0, len(data)-crc32.Size)
	body, ours := bytes.CutPrefix(data[:end], []byte(magic))
	if !ours || crc32.ChecksumIEEE(data[:end]) != binary.LittleEndian.Uint32(data[end:]) {
		return s
	}
	c := newDecoder(body)
	s.encodeOrDecode(&c)
	if c.failed {
		return cacheFile{}
	}
	return s
}

// A coder encodes or decodes, so that one function lists the fields for both.
type coder struct {
	decoding, failed bool
	data             []byte // written so far, or left to read
	input            string // the input, whose memory the decoded strings share
}

// newDecoder returns a coder that reads data, which must not change afterwards.
func newDecoder(data []byte) coder {
	return coder{decoding: true, data: data, input: unsafe.String(unsafe.SliceData(data), len(data))}
}

func codeNumbers[T int | int64 | uint32 | uint64](c *coder, fields ...*T) {
	for _, f := range fields {
		if !c.decoding {
			c.data = binary.AppendUvarint(c.data, uint64(*f))
			continue
		}
		value, n := binary.Uvarint(c.data)
		*f, c.data, c.failed = T(value), c.data[max(0, n):], c.failed || n <= 0
	}
}

func (c *coder) flag(field *bool) {
	n := 0
	if *field {
		n = 1
	}
	codeNumbers(c, &n)
	*field = n == 1
}

func (c *coder) length(n int) int {
	codeNumbers(c, &n)
	if c.decoding && uint(n) > uint(len(c.data)) {
		c.failed = true
		return 0
	}
	return n
}

func (c *coder) text(fields ...*string) {
	for _, f := range fields {
		n := c.length(len(*f))
		if c.decoding {
			*f, c.data = c.input[len(c.input)-len(c.data):][:n], c.data[n:]
		} else {
			c.data = append(c.data, *f...)
		}
	}
}

func codeList[T any](c *coder, items *[]T, code func(*T)) {
	n := c.length(len(*items))
	if c.decoding && n > 0 {
		*items = make([]T, n)
	}
	for i := range n {
		code(&(*items)[i])
	}
}
