package relay

import (
	"encoding/gob"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestRelayThatNeverAnswersIsKilledInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &subprocessBackend{encoder: gob.NewEncoder(io.Discard), replies: make(chan reply)}
		began := time.Now()
		_, err := b.start(spec{}, func() { close(b.replies) })
		if took := time.Since(began); !errors.Is(err, errSpawnFailed) || took != 30*time.Second {
			t.Errorf("got %v after %v, want a failed start after 30s", err, took)
		}
	})
}

func TestRelayThatAnswersLateIsNotKilled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &subprocessBackend{encoder: gob.NewEncoder(io.Discard), replies: make(chan reply, 1)}
		time.AfterFunc(29*time.Second, func() { b.replies <- reply{Ready: startReply{Run: "r1"}} })
		started, err := b.start(spec{}, func() { t.Error("the relay was killed") })
		if err != nil || started.Run != "r1" {
			t.Errorf("got %+v, %v, want run r1", started, err)
		}
		time.Sleep(time.Hour)
	})
}
