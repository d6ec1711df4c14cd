package wire

import (
	"encoding/json"
	"testing"
)

func TestHeartbeat(t *testing.T) {
	const want = "1 run=r first=8 last=7 count=0 dropped=2 oldest=0 crc=00000000 end=1 alive=1"
	header := string(Heartbeat(Batch{Run: "r", First: 6, Last: 7, Count: 2, Dropped: 2, Oldest: 6, CRC: 9, Enc: S2}).AppendHeader(nil))
	if b, err := ParseBatch(header); header != want || err != nil || !b.IsHeartbeat() || b.Check(nil, nil) != nil {
		t.Errorf("%s: %+v, %v", header, b, err)
	}
}

// A worker that read a roll call as an empty list would end its level changes.
func TestRollCallDoesNotParseAsLevelChange(t *testing.T) {
	call := RollCall{Collector: "c", ActiveWorkerCount: 3}
	if got, ok := ParseRollCall(call.Encode()); !ok || got != call || json.Unmarshal(call.Encode(), new([]LevelChange)) == nil {
		t.Errorf("%s: %+v", call.Encode(), got)
	}
	for _, other := range []string{"[]", "null", "{}", `{"collector":"c","busy":-1}`} {
		if _, ok := ParseRollCall([]byte(other)); ok {
			t.Errorf("%s is taken for a roll call", other)
		}
	}
}
