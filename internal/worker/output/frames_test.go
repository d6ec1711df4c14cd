package output

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

type recordingReceiver struct {
	text    string
	records []string
}

func (s *recordingReceiver) Feed(text []byte)        { s.text += string(text) }
func (s *recordingReceiver) HandleRecord(raw []byte) { s.records = append(s.records, string(raw)) }
func (s *recordingReceiver) HandleLogCall(b []byte)  { s.HandleRecord(append([]byte("call "), b...)) }
func (s *recordingReceiver) HandleFlush()            { s.HandleRecord([]byte("flush")) }
func (s *recordingReceiver) FeedFromFollower(text []byte) {
	s.HandleRecord(append([]byte("follower "), text...))
}

func (s *recordingReceiver) Forward(text []byte, stderr bool) {
	s.HandleRecord(fmt.Appendf(nil, "show %s %t", text, stderr))
}

func frame(flags byte, payload string) string {
	return string(binary.BigEndian.AppendUint16(append([]byte(frameMagic), flags), uint16(len(payload)))) + payload
}

func TestFramesDecodeAcrossAnyReadBoundary(t *testing.T) {
	stream := "a\x00\xffb" + strings.Repeat(frame(frameFirst, "interrupted"), 2*maxPartialRecords) +
		frame(frameFirst, "ou") + "c\n" + frame(frameFirst, "in") + frame(frameLogCall|frameFirst, "te") +
		frame(frameForward|frameFlush, "") + frame(frameLast, "ner") + frame(0, "t") + frame(frameLogCall|frameLast, "xt") +
		frame(frameFirst|frameLast, "short") + "\x00" + frame(frameLast, "er") + frame(frameFirst, "killed") +
		frame(frameForward|frameStderr|frameFirst, "i") + frame(frameForward|frameFirst|frameLast, "signal") +
		frame(frameForward|frameStderr|frameLast, "t") +
		frame(frameFollower|frameFirst, "seen") + "d\x00\xff"
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		var f frameDecoder
		var got recordingReceiver
		for rest := []byte(stream); len(rest) > 0; {
			n := min(len(rest), 1+random.IntN(1+int(seed)))
			f.feed(rest[:n:n], &got)
			clear(rest[:n]) // as the next read would
			rest = rest[n:]
		}
		f.flush(&got)
		if got.text != "a\x00\xffbc\n\x00d\x00\xff" || !slices.Equal(got.records, []string{"flush", "inner", "call text", "short", "outer", "show signal false", "show it true", "follower seen"}) || len(f.partialRecords) > maxPartialRecords {
			t.Fatalf("seed %d: %q, %d begun", seed, got, len(f.partialRecords))
		}
	}
}
