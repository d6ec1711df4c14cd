package wire

import (
	"encoding/json"
	"time"
)

// Heartbeats let a collector distinguish an idle worker from one that is gone. They need no permission beyond those for
// batches and levels.
//
// A worker announces them with alive=1 in its batches. While no batch is in flight it replies to each [RollCall] with a
// [Heartbeat], unless it has published within HeartbeatMinIdle. So a collector without heartbeat support gets none, and a
// stream does not fill with them while the collector is down. A worker that is not permitted to subscribe to roll calls
// sends one after every HeartbeatInterval of silence.
const (
	HeartbeatInterval = 5 * time.Second // also the longest pause between two roll calls
	HeartbeatMinIdle  = 3 * time.Second
)

// Heartbeat returns the header of a message which reports that a run is alive and has reached its last acknowledged batch.
// The message has no payload, no reply subject and no Nats-Msg-Id. It has the form of an end, so a receiver without
// heartbeat support keeps correct counts, and reopens the run at the next batch.
func Heartbeat(acked Batch) Batch {
	return Batch{
		Run: acked.Run, First: acked.Last + 1, Last: acked.Last, Dropped: acked.Dropped,
		End: true, Alive: true, Host: acked.Host,
	}
}

// IsHeartbeat reports whether b is a heartbeat, and so neither records nor the end of a run.
func (b Batch) IsHeartbeat() bool { return b.Alive && b.End }

// A RollCall is a collector's request for heartbeats, published on [LevelsSubject]. It is a JSON object, so workers that
// expect only the array of level changes ignore it.
type RollCall struct {
	Collector         string `json:"collector"` // an ID that changes at each start
	ActiveWorkerCount int    `json:"busy"`      // number of workers that sent this collector records in the last few seconds

	TaskQuery TaskQuery `json:"tasks,omitzero"` // set only when a user has requested the tasks
}

// Encode returns the payload.
func (c RollCall) Encode() []byte {
	payload, _ := json.Marshal(c) // strings and numbers
	return payload
}

// ParseRollCall parses a payload from [LevelsSubject]. It returns false for anything but a roll call.
func ParseRollCall(payload []byte) (c RollCall, ok bool) {
	err := json.Unmarshal(payload, &c)
	return c, err == nil && validRunID(c.Collector) && c.ActiveWorkerCount >= 0
}
