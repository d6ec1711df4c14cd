package journal

import (
	"bytes"
	"encoding/json"
	"slices"
)

// JSON escapes the quotes within a string, so these texts occur only as keys. Those without their opening quote are found faster.
var (
	historyKey  = []byte(`history":{`)
	runStart    = []byte(`{"id":"`)
	findingKeys = [][]byte{[]byte(`dropped":`), []byte(`lost":`), []byte(`vanished":`), []byte(`incident":`)}
)

func mayHaveFinding(text []byte) bool {
	return slices.ContainsFunc(findingKeys, func(key []byte) bool { return bytes.Contains(text, key) })
}

// ParseFindings returns a state that is valid only for VerdictHistory, and for the runs that have dropped or lost records,
// vanished, or had an incident. Other runs may be absent. It is much faster than Parse, since it decodes only the newest state
// of those runs.
func ParseFindings(text []byte) *State {
	s := NewState()
	first, text, _ := bytes.Cut(text, newline)
	if !isCurrentHeader(first) {
		return s
	}
	var history []byte
	runs := map[string][]byte{} // by ID: the text from the run's object on
	for line := range bytes.Lines(text) {
		line = bytes.TrimSuffix(line, newline)
		if !hasValidChecksum(line) {
			break
		}
		line = withoutPacked(line)
		if i := bytes.Index(line, historyKey); i >= 0 {
			history = line[i+len(historyKey)-1:]
		}
		if len(runs) > 0 || mayHaveFinding(line) {
			updateRuns(runs, line)
		}
	}
	decodeFirst(history, &s.VerdictHistory)
	for id, text := range runs {
		var r Run
		decodeFirst(text, &r)
		s.Runs[id] = r
	}
	return s
}

// updateRuns stores the text of each run of an entry that may have a finding, and removes the entry's other runs.
func updateRuns(runs map[string][]byte, line []byte) {
	for start := bytes.Index(line, runStart); start >= 0; {
		line = line[start:]
		rest := line[len(runStart):]
		id, _, _ := bytes.Cut(rest, []byte(`"`))
		object := line
		start = bytes.Index(rest, runStart)
		if start >= 0 {
			start += len(runStart)
			object = line[:start]
		}
		if mayHaveFinding(object) {
			runs[string(id)] = object
		} else {
			delete(runs, string(id))
		}
	}
}

// decodeFirst decodes the JSON value at the start of text, if there is one. The line's checksum has shown that it is intact.
func decodeFirst(text []byte, v any) { _ = json.NewDecoder(bytes.NewReader(text)).Decode(v) }
