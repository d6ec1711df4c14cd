package remote

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/klauspost/compress/zstd"
)

// A stream holds at most batchesAhead batches of about batchSize bytes. Beyond that, TCP holds the page back.
const (
	batchSize    = 64 << 10
	batchesAhead = 4
	bufferSize   = batchSize + 8<<10 // with room for the frame that fills the batch
)

// maxEarlyBytes is how much of the compressed answer a stream takes before its first frame is wanted.
const maxEarlyBytes = 16 << 20

var errStalled error = interruption{
	fmt.Errorf("no answer for %v: the page or the network has stalled, or a proxy buffers responses", stallTimeout),
}

// A Stream is an answer that is being received. It is not safe for concurrent use.
type Stream struct {
	page    Page
	cancel  context.CancelCauseFunc
	batches chan batch
	free    chan []byte // the buffers of batches that were read
	wanted  atomic.Bool // the caller has asked for a frame
	current batch
	unread  []byte // of current
	err     error  // io.EOF after a result; set before batches is closed
}

// A batch is whole frames that arrived together.
type batch struct {
	frames  []byte
	arrived time.Time
}

// Stream starts a call. The caller must close the stream, or cancel ctx. result is filled in when Next returns io.EOF.
func (p Page) Stream(ctx context.Context, name string, arguments, result any) *Stream {
	callCtx, cancel := context.WithCancelCause(ctx)
	s := &Stream{page: p, cancel: cancel, batches: make(chan batch, batchesAhead), free: make(chan []byte, batchesAhead+2)}
	go func() {
		defer close(s.batches)
		last, err := s.receive(callCtx, name, arguments)
		if err != nil {
			s.err = cmp.Or(ctx.Err(), p.Unavailable(cmp.Or(context.Cause(callCtx), err)))
			return
		}
		s.err = p.decodeEnd(last, result)
	}()
	return s
}

// Close abandons the rest of the answer.
func (s *Stream) Close() {
	s.cancel(nil)
	for range s.batches {
	}
}

// Ready reports whether Next would return at once.
func (s *Stream) Ready() bool {
	if len(s.unread) > 0 {
		return true
	}
	s.release()
	select {
	case s.current = <-s.batches:
		s.unread = s.current.frames
		return true
	default:
		return false
	}
}

// Next returns the next frame, or io.EOF at the end of a whole answer. Any other error is the context's, is an [*Error], or
// wraps [ErrUnavailable]. The payload is valid until the next call of Next or Ready.
func (s *Stream) Next() (Frame, error) {
	if len(s.unread) == 0 {
		s.release()
		s.current = <-s.batches
		s.unread = s.current.frames
	}
	frames := s.unread
	if len(frames) == 0 {
		return Frame{}, s.err
	}
	end := headerLen + binary.BigEndian.Uint32(frames[1:])
	s.unread = frames[end:]
	return Frame{Kind: frames[0], Payload: frames[headerLen:end:end], Arrived: s.current.arrived}, nil
}

// release offers the current batch's buffer for reuse, unless a long frame has enlarged it.
func (s *Stream) release() {
	s.wanted.Store(true)
	if cap(s.current.frames) == bufferSize {
		select {
		case s.free <- s.current.frames[:0]:
		default:
		}
	}
	s.current = batch{}
}

func (s *Stream) newBuffer() []byte {
	select {
	case buffer := <-s.free:
		return buffer
	default:
		return make([]byte, 0, bufferSize)
	}
}

// receive makes the call, passes its frames on, and returns the last one.
func (s *Stream) receive(ctx context.Context, name string, arguments any) (last Frame, err error) {
	watchdog := newWatchdog(func() { s.cancel(errStalled) })
	defer watchdog.stop()
	body, err := s.page.post(ctx, name, arguments)
	if err != nil {
		return last, err
	}
	defer body.Close()
	return s.readAnswer(ctx, s.readEarly(watchedReader{body, watchdog}))
}

// readEarly buffers a body until its frames are wanted, so that the page can work meanwhile. It returns the whole body.
func (s *Stream) readEarly(body io.Reader) io.Reader {
	var early net.Buffers
	buffer := s.newBuffer()[:batchSize]
	for size := 0; size < maxEarlyBytes && !s.wanted.Load(); {
		n, err := body.Read(buffer)
		early = append(early, bytes.Clone(buffer[:n]))
		size += n
		if err != nil {
			return io.MultiReader(&early, failedReader{err})
		}
	}
	return io.MultiReader(&early, body)
}

type failedReader struct{ err error }

func (r failedReader) Read([]byte) (int, error) { return 0, r.err }

func (s *Stream) readAnswer(ctx context.Context, body io.Reader) (last Frame, err error) {
	decoder, err := zstd.NewReader(body, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(32*windowSize))
	if err != nil {
		return last, err
	}
	defer decoder.Close()
	in := bufio.NewReaderSize(decoder, batchSize)
	var frames []byte
	for err == nil && last.Kind == 0 {
		if frames == nil {
			frames = s.newBuffer()
		}
		frames, last, err = readBatch(in, frames)
		if len(frames) > 0 {
			select {
			case s.batches <- batch{frames, time.Now()}:
			case <-ctx.Done():
			}
			frames = nil
		}
		err = cmp.Or(err, ctx.Err())
	}
	if err == nil {
		_, err = io.Copy(io.Discard, in) // verifies the checksum
	}
	if err == nil {
		_, err = io.Copy(io.Discard, body)
	}
	if err != nil {
		return last, interruption{fmt.Errorf("the answer broke off: %w", err)}
	}
	return last, nil
}

// readBatch waits for one frame, and appends it and those that have arrived with it. last is set if the answer has ended.
func readBatch(in *bufio.Reader, frames []byte) (_ []byte, last Frame, err error) {
	for more := true; more; more = in.Buffered() > 0 && len(frames) < batchSize {
		header, err := in.Peek(headerLen)
		if err != nil {
			return frames, last, err
		}
		length := binary.BigEndian.Uint32(header[1:])
		if length > maxPayloadLen {
			return frames, last, errors.New("a frame is too long")
		}
		size := headerLen + int(length)
		frames = slices.Grow(frames, size)
		frame := frames[len(frames):][:size]
		if _, err := io.ReadFull(in, frame); err != nil {
			return frames, last, err
		}
		switch frame[0] {
		case kindHeartbeat:
		case kindResult, kindError:
			return frames, Frame{Kind: frame[0], Payload: frame[headerLen:]}, nil
		default:
			frames = frames[:len(frames)+size]
		}
	}
	return frames, last, nil
}

// decodeEnd decodes an answer's last frame. It returns io.EOF for a result.
func (p Page) decodeEnd(last Frame, result any) error {
	failure := new(Error)
	if last.Kind == kindError {
		result = failure
	}
	if err := json.Unmarshal(last.Payload, result); err != nil {
		return p.Unavailable(err)
	}
	if last.Kind == kindResult {
		return io.EOF
	}
	if failure.Code == codeUnavailable {
		return p.Unavailable(interruption{failure})
	}
	failure.Message = p.Label(failure.Message)
	return failure
}
