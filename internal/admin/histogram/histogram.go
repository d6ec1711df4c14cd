// Package histogram counts records by time and level, for the charts of the status page.
package histogram

import (
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// LevelCounts holds record counts: debug and below, info, warn, error and above.
type LevelCounts [4]uint64

// Add counts one record.
func (l *LevelCounts) Add(level record.Level) {
	l[min(max(level, record.Debug), record.Error)-record.Debug]++
}

const maxBars = 240

// widths are the possible bar widths in milliseconds. Each divides the next, so bars merge exactly. Beyond a day the width
// doubles.
var widths = []int64{
	1, 5, 10, 50, 100, 500, 1000, 5000, 10_000, 30_000, 60_000, 300_000, 600_000, 1_800_000, 3_600_000, 21_600_000,
	86_400_000,
}

// A Histogram counts records by time and level in one pass. It needs no time range in advance: its bars widen as the range
// grows. The zero value is empty.
type Histogram struct {
	width, first, last int64 // Unix milliseconds
	bars               map[int64]*LevelCounts

	lastTime [len("2006-01-02T15:04:05.000")]byte // time of the last record, whose bar is cached in lastBar
	lastBar  *LevelCounts
}

// Bars are the result of a Histogram.
type Bars struct {
	From   int64         `json:"from"`  // Unix milliseconds
	Width  int64         `json:"width"` // milliseconds
	Levels []LevelCounts `json:"levels"`
}

// Add counts a log line.
func (h *Histogram) Add(line []byte) {
	level, _ := jsonline.ScanLevel(line)
	if level == 0 {
		return
	}
	if at := line[len(jsonline.HeadOpen):][:jsonline.TimeLen]; string(at[:len(h.lastTime)]) != string(h.lastTime[:]) {
		t, err := time.Parse(time.RFC3339Nano, string(at))
		if err != nil {
			return
		}
		copy(h.lastTime[:], at)
		h.extendTo(t.UnixMilli())
		h.lastBar = h.barAt(t.UnixMilli())
	}
	h.lastBar.Add(record.Level(level))
}

func (h *Histogram) extendTo(ms int64) {
	if h.bars == nil {
		h.width, h.first, h.last, h.bars = widths[0], ms, ms, map[int64]*LevelCounts{}
	}
	h.first, h.last = min(h.first, ms), max(h.last, ms)
	for (h.last-h.floor(h.first))/h.width >= maxBars {
		if i, _ := slices.BinarySearch(widths, h.width+1); i < len(widths) {
			h.width = widths[i]
		} else {
			h.width *= 2
		}
		narrow := h.bars
		h.bars = map[int64]*LevelCounts{}
		for at, levels := range narrow {
			for i, n := range levels {
				h.barAt(at)[i] += n
			}
		}
	}
}

// Merge adds the counts of another histogram.
func (h *Histogram) Merge(other *Histogram) {
	if other.bars == nil {
		return
	}
	h.extendTo(other.first)
	h.extendTo(other.last) // now h's bars are at least as wide as other's
	for at, levels := range other.bars {
		for i, n := range levels {
			h.barAt(at)[i] += n
		}
	}
	clear(h.lastTime[:])
}

func (h *Histogram) floor(ms int64) int64 { return ms - (ms%h.width+h.width)%h.width }

func (h *Histogram) barAt(ms int64) *LevelCounts {
	ms = h.floor(ms)
	if h.bars[ms] == nil {
		h.bars[ms] = &LevelCounts{}
	}
	return h.bars[ms]
}

// Bars returns the counts from since to until. A zero time means the first or last record. Do not call Add afterwards.
func (h *Histogram) Bars(since, until time.Time) Bars {
	if !since.IsZero() {
		h.extendTo(since.UnixMilli())
	}
	if !until.IsZero() {
		h.extendTo(until.UnixMilli() - 1)
	}
	b := Bars{Width: h.width, Levels: []LevelCounts{}}
	if h.bars != nil {
		b.From = h.floor(h.first)
		for at := b.From; at <= h.last; at += h.width {
			b.Levels = append(b.Levels, *h.barAt(at))
		}
	}
	return b
}

// CountsPerBar returns h's record count in each bar of chart. The chart must include the records of h.
func (h *Histogram) CountsPerBar(chart Bars) []uint64 {
	counts := make([]uint64, len(chart.Levels))
	for at, levels := range h.bars {
		for _, n := range levels {
			counts[(at-chart.From)/chart.Width] += n
		}
	}
	return counts
}
