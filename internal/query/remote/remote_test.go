package remote

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// record returns the response to a call that sends one frame, waits, and succeeds.
func record(arguments string, wait time.Duration) *httptest.ResponseRecorder {
	response := httptest.NewRecorder()
	Handler(func(ctx context.Context, _ struct{}, out *Writer) (any, error) {
		return "done", errors.Join(out.Send('r', []byte("a record")), out.Pause(ctx, wait))
	})(response, httptest.NewRequest(http.MethodPost, "/", strings.NewReader(arguments)))
	return response
}

// A proxy may pass on a cut response as a whole one.
func TestEveryPrefixOfAnAnswerFails(t *testing.T) {
	whole := record("{}", 0).Body.Bytes()
	for n := range len(whole) + 1 {
		s := &Stream{batches: make(chan batch, batchesAhead)}
		if _, err := s.readAnswer(t.Context(), bytes.NewReader(whole[:n])); (err == nil) != (n == len(whole)) {
			t.Errorf("%d of %d bytes: %v", n, len(whole), err)
		}
	}
}

func TestLongSearchSendsHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		extra := record("{}", time.Minute).Body.Len() - record("{}", 0).Body.Len()
		if extra < 59*headerLen {
			t.Errorf("a minute adds %d bytes, want a frame each second", extra)
		}
	})
}

func TestHeartbeatsStopWhileTheProbeHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := make(chan struct{})
		defer close(disk)
		serve := Handler(func(context.Context, struct{}, *Writer) (any, error) { return <-disk, nil })
		response := httptest.NewRecorder()
		go WithProbe(serve, func() { <-disk })(response, httptest.NewRequest(http.MethodPost, "/", strings.NewReader("{}")))
		time.Sleep(stallTimeout)
		synctest.Wait()
		if response.Body.Len() > 0 {
			t.Errorf("got %d bytes, want none", response.Body.Len())
		}
	})
}

func TestOnlyWaitingForThePageIsAStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, out := io.Pipe()
		r := watchedReader{in, newWatchdog(func() { out.CloseWithError(errStalled) })}
		go out.Write([]byte("ab"))
		for range 2 {
			_, err := r.Read(make([]byte, 1))
			testutil.Must(t, err)
			time.Sleep(time.Hour)
		}
		began := time.Now()
		if _, err := r.Read(make([]byte, 1)); err != errStalled || time.Since(began) != stallTimeout {
			t.Errorf("got %v after %v, want a stall", err, time.Since(began))
		}
	})
}

func TestUnknownArgumentIsRefused(t *testing.T) {
	if r := record(`{"newer":1}`, 0); r.Code != http.StatusBadRequest || !strings.Contains(r.Body.String(), "newer") {
		t.Errorf("got %d %s, want a refusal that names the argument", r.Code, r.Body)
	}
}

// A slowResult takes that long to encode.
type slowResult time.Duration

func (r slowResult) MarshalJSON() ([]byte, error) {
	time.Sleep(time.Duration(r))
	return []byte("1"), nil
}

func TestHeartbeatsContinueWhileTheResultIsEncoded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		serve := Handler(func(context.Context, struct{}, *Writer) (any, error) { return slowResult(time.Minute), nil })
		response := httptest.NewRecorder()
		serve(response, httptest.NewRequest(http.MethodPost, "/", strings.NewReader("{}")))
		if response.Body.Len() < 59*headerLen {
			t.Errorf("got %d bytes in a minute, want a frame each second", response.Body.Len())
		}
	})
}
