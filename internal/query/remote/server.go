package remote

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/logbraid/logbraid/internal/base/backoff"
)

// codeUnavailable is the Error.Code of a page that is stopping, or that cannot reach a page which it reads itself.
const codeUnavailable = "unavailable"

var (
	errResultTooLarge = fmt.Errorf("the result is larger than %d MiB; ask on the log's machine", maxPayloadLen>>20)
	errEnded          = errors.New("the answer has ended")
)

// Handler serves a call. answer may send frames, and returns the result. It returns an [*Error] to set a code.
//
// Unknown arguments are refused: a page that ignored a newer reader's condition would give a wrong answer.
func Handler[T any](answer func(ctx context.Context, arguments T, out *Writer) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxArgumentsLen))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		var arguments T
		decoder := json.NewDecoder(bytes.NewReader(body))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&arguments); err != nil {
			http.Error(w, "the call is not valid, or this page is too old for it: "+err.Error(), http.StatusBadRequest)
			return
		}
		out := newWriter(w)
		stop := out.startHeartbeats(r.Context())
		defer stop()
		result, err := answer(r.Context(), arguments, out)
		var payload []byte
		if err == nil {
			payload, err = json.Marshal(result) // may take long, so the heartbeats go on
		}
		if len(payload) > maxPayloadLen {
			err = errResultTooLarge
		}
		stop()
		if r.Context().Err() != nil { // a cancelled search may have returned what it had
			err = &Error{Message: "the page is shutting down", Code: codeUnavailable}
		}
		out.end(payload, err)
	}
}

type probeKey struct{}

// WithProbe makes a [Handler] call probe before each heartbeat. While probe blocks, an answer that sends nothing else is a stall.
func WithProbe(serve http.HandlerFunc, probe func()) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		serve(w, r.WithContext(context.WithValue(r.Context(), probeKey{}, probe)))
	}
}

// A Writer sends the frames of one answer. They leave within a second.
type Writer struct {
	response timedResponse

	mu      sync.Mutex // orders the frames and the heartbeats
	encoder *zstd.Encoder
	buffer  *bufio.Writer // between encoder and response
	header  [headerLen]byte
	ended   bool // the result has begun, so no frame may follow
}

func newWriter(response http.ResponseWriter) *Writer {
	response.Header().Set("Content-Type", contentType)
	response.Header().Set("X-Accel-Buffering", "no") // otherwise nginx holds the heartbeats back
	w := &Writer{response: timedResponse{w: response}}
	w.SetTimeout(writeTimeout)
	w.buffer = bufio.NewWriterSize(&w.response, writeSize)
	w.encoder, _ = zstd.NewWriter(w.buffer, // cannot fail: the options are constant
		zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
		zstd.WithWindowSize(windowSize), zstd.WithLowerEncoderMem(true))
	return w
}

// Send sends a frame. It blocks while the reader is behind.
func (w *Writer) Send(kind byte, payload []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.beginFrameLocked(kind, len(payload)); err != nil {
		return err
	}
	_, err := w.encoder.Write(payload)
	return err
}

func (w *Writer) beginFrameLocked(kind byte, length int) error {
	if w.ended {
		return errEnded
	}
	w.ended = kind == kindResult
	w.header[0] = kind
	binary.BigEndian.PutUint32(w.header[1:], uint32(length))
	_, err := w.encoder.Write(w.header[:])
	return err
}

// SetTimeout sets how long a write waits for a reader that takes nothing. The default is an hour.
func (w *Writer) SetTimeout(d time.Duration) { w.response.timeout.Store(int64(d)) }

// Pause flushes the frames, and waits.
func (w *Writer) Pause(ctx context.Context, d time.Duration) error {
	if err := w.flush(); err != nil {
		return err
	}
	defer w.response.addWait(time.Now())
	backoff.Wait(ctx, d)
	return ctx.Err()
}

// Waited returns the time spent in Pause and in waiting for the reader.
func (w *Writer) Waited() time.Duration { return time.Duration(w.response.waited.Load()) }

func (w *Writer) flush() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.encoder.Flush(); err != nil {
		return err
	}
	return w.buffer.Flush()
}

// startHeartbeats keeps a long search without matches from looking like a stall. stop is idempotent.
func (w *Writer) startHeartbeats(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for backoff.Wait(ctx, heartbeatInterval) {
			if probe, ok := ctx.Value(probeKey{}).(func()); ok {
				probe()
			}
			if w.Send(kindHeartbeat, nil) != nil || w.flush() != nil {
				return
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// end sends the last frame. If that fails, the reader notices its absence.
func (w *Writer) end(payload []byte, err error) {
	defer w.buffer.Flush()
	defer w.encoder.Close()
	if err == nil {
		_ = w.Send(kindResult, payload)
		return
	}
	failure := Error{Message: err.Error()}
	if errors.Is(err, ErrUnavailable) {
		failure.Code = codeUnavailable
	} else if coded, ok := errors.AsType[*Error](err); ok {
		failure.Code = coded.Code
	}
	payload, _ = json.Marshal(failure) // cannot fail: it has only strings
	_ = w.Send(kindError, payload)
}

// A timedResponse sends each write at once, limits how long it may block, and adds that time up.
type timedResponse struct {
	w       http.ResponseWriter
	waited  atomic.Int64
	timeout atomic.Int64
}

func (r *timedResponse) addWait(since time.Time) { r.waited.Add(int64(time.Since(since))) }

func (r *timedResponse) Write(p []byte) (int, error) {
	defer r.addWait(time.Now())
	control := http.NewResponseController(r.w)
	_ = control.SetWriteDeadline(time.Now().Add(time.Duration(r.timeout.Load()))) // the write reports a closed connection
	n, err := r.w.Write(p)
	if err != nil {
		return n, err
	}
	return n, control.Flush()
}
