package wire

import (
	"encoding/json"
	"time"
)

// Heartbeats let a collector tell an idle worker from one that is gone. They need no permission beyond those for
// batches and levels.
//
// A worker promises them with alive=1 in its batches. While no batch is in flight it answers each [RollCall] with a
// [Heartbeat], unless it has published within HeartbeatQuiet. So a collector that does not know heartbeats gets none, and
// a stream does not fill with them while the collector is away. A worker that may not subscribe to roll calls sends one
// after every HeartbeatEvery of silence.
const (
	HeartbeatEvery = 5 * time.Second // also the longest pause between two roll calls
	HeartbeatQuiet = 3 * time.Second
)

// Heartbeat returns the header of a message that says that a run is alive, and has come as far as its last acknowledged
// batch. The message has no payload, no reply subject and no Nats-Msg-Id. It has the form of an end, so a receiver that
// does not know heartbeats keeps its counts right, and reopens the run with the next batch.
func Heartbeat(acked Batch) Batch {
	return Batch{Run: acked.Run, First: acked.Last + 1, Last: acked.Last, Dropped: acked.Dropped, End: true, Alive: true}
}

// IsHeartbeat reports whether b is a heartbeat, and so neither records nor the end of a run.
func (b Batch) IsHeartbeat() bool { return b.Alive && b.End }

// A RollCall is what each collector publishes on [LevelsSubject]. It is a JSON object, which workers that expect the
// array of level changes ignore.
type RollCall struct {
	Collector string `json:"collector"` // new at each start
	Busy      int    `json:"busy"`      // workers from which this collector got records in the last seconds

	Tasks TaskQuestion `json:"tasks,omitzero"` // only when a user has asked
}

// Encode returns the payload.
func (c RollCall) Encode() []byte {
	payload, _ := json.Marshal(c) // strings and numbers
	return payload
}

// ParseRollCall reads a payload from [LevelsSubject]. It reports false for anything but a roll call.
func ParseRollCall(payload []byte) (c RollCall, ok bool) {
	err := json.Unmarshal(payload, &c)
	return c, err == nil && validRun(c.Collector) && c.Busy >= 0
}
