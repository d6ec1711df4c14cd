package parse

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/codec/encode"
)

// mergedStreams returns a stream for each process, and the messages that they emit.
func mergedStreams(t *testing.T, processes ...int) (streams []*Stream, messages *[]string) {
	m, messages := new(Merger), new([]string)
	for _, pid := range processes {
		streams = append(streams, m.AddStream(pid, Options{MaxRecord: 1 << 16}, func(l *encode.Line) {
			l.Int("pid", int64(pid))
			line := append(l.Finish(1<<16), '}')
			var r struct{ Msg string }
			if err := json.Unmarshal(line, &r); err != nil || strings.Count(string(line), `"pid":`) != 1 {
				t.Fatalf("%v: %s", err, line)
			}
			*messages = append(*messages, r.Msg)
			l.Free()
		}))
	}
	return streams, messages
}

func TestMergerKeepsOrderOfArrival(t *testing.T) {
	for seed := range uint64(100) {
		chance := rand.New(rand.NewPCG(seed, 0))
		streams, got := mergedStreams(t, 1, 1, 2, 3)
		var want []string
		for n := range 100 {
			s, msg := streams[chance.IntN(len(streams))], fmt.Sprint([]string{"INFO step ", "ERROR step "}[chance.IntN(2)], n)
			object := fmt.Appendf(nil, `{"msg":%q,"pid":0}`+"\n", msg)
			switch chance.IntN(4) {
			case 0:
				s.FeedRecord(object)
			case 1:
				s.Feed(object)
			case 2:
				s.HandleDeadline()
				fallthrough
			default:
				s.Feed([]byte(msg + "\n"))
			}
			clear(object) // as the next read would
			want = append(want, msg)
		}
		for _, s := range streams {
			s.End()
		}
		if !slices.Equal(*got, want) {
			t.Fatalf("seed %d: %q", seed, *got)
		}
	}
}

func TestHeldLineDoesNotBlockFullMergeQueue(t *testing.T) {
	for flooder, first := range map[int]string{1: "ERROR held", 2: "INFO row"} {
		streams, got := mergedStreams(t, 1, flooder)
		streams[0].Feed([]byte("ERROR held\n"))
		streams[1].Feed([]byte(strings.Repeat("INFO row\n", 3*maxQueued)))
		if len(*got) < 2*maxQueued-1 || (*got)[0] != first {
			t.Errorf("process %d floods: %d records given out, the first is to be %q", flooder, len(*got), first)
		}
	}
}
