package verify

import (
	"encoding/json"
)

// ScannedRuns are the runs of a Scan. They travel in batches, each a JSON object with the runs by ID.
type ScannedRuns struct {
	table    *runTable // nil if there are none
	lastFile *uint     // the highest file that a received run refers to, if any
}

const runsPerBatch = 1000

// Len returns the number of runs that EachBatch sends.
func (s ScannedRuns) Len() int { return int(s.table.names.len()) }

// EachBatch encodes the runs, and calls send with each batch.
func (s ScannedRuns) EachBatch(send func([]byte) error) error {
	batch := map[string]scannedRun{}
	count := s.table.names.len()
	for n := range count {
		r := s.table.state(n)
		batch[r.Run] = r.scanned()
		if len(batch) < runsPerBatch && n+1 < count {
			continue
		}
		encoded, _ := json.Marshal(batch) // cannot fail: it has only strings and numbers
		if err := send(encoded); err != nil {
			return err
		}
		clear(batch)
	}
	return nil
}

// UnmarshalJSON adds a batch.
func (s *ScannedRuns) UnmarshalJSON(encoded []byte) error {
	var batch map[string]scannedRun
	if err := json.Unmarshal(encoded, &batch); err != nil {
		return err
	}
	if s.table == nil {
		s.table = newRunTable()
	}
	for id, r := range batch {
		for _, p := range r.Segments {
			if s.lastFile == nil || p.File > *s.lastFile {
				s.lastFile = new(p.File)
			}
		}
		s.table.merge(r.state(id), 0)
	}
	return nil
}

type scannedRun struct {
	App        string        `json:"app"`
	Worker     string        `json:"worker"`
	Count      uint64        `json:"count"`
	OutOfOrder uint64        `json:"disorder,omitempty"`
	Segments   []scannedSpan `json:"segments,omitempty"`
	Dropped    []scannedSpan `json:"dropped,omitempty"`
	Lost       []scannedSpan `json:"lost,omitempty"`
}

type scannedSpan struct {
	First      uint64 `json:"first"`
	Last       uint64 `json:"last"`
	Count      uint64 `json:"count"`
	File       uint   `json:"file,omitempty"` // of a segment
	OutOfOrder bool   `json:"disorder,omitempty"`
}

func (s span) scanned() scannedSpan { return scannedSpan{First: s.first, Last: s.last, Count: s.count} }
func (s scannedSpan) span() span    { return span{s.First, s.Last, s.Count} }

func (r *runState) scanned() scannedRun {
	s := scannedRun{App: r.App, Worker: r.Worker, Count: r.Count, OutOfOrder: r.outOfOrder}
	for _, p := range r.segments {
		s.Segments = append(s.Segments, scannedSpan{p.first, p.last, p.count, uint(p.file), p.outOfOrder})
	}
	for _, p := range r.dropped {
		s.Dropped = append(s.Dropped, p.scanned())
	}
	for _, p := range r.lost {
		s.Lost = append(s.Lost, p.scanned())
	}
	return s
}

func (s scannedRun) state(id string) runState {
	r := runState{App: s.App, Worker: s.Worker, Run: id, Count: s.Count, outOfOrder: s.OutOfOrder}
	for _, p := range s.Segments {
		r.segments = append(r.segments, segment{p.span(), int(p.File), p.OutOfOrder})
	}
	for _, p := range s.Dropped {
		r.dropped = append(r.dropped, p.span())
	}
	for _, p := range s.Lost {
		r.lost = append(r.lost, p.span())
	}
	return r
}
