package source

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// A lookup selects the stream's first message from a seq or a time on. Its JSON form is a STREAM.MSG.GET request.
type lookup struct {
	Seq     uint64     `json:"seq,omitempty"`
	Time    *time.Time `json:"start_time,omitempty"` // the request has it since nats-server 2.11
	Subject string     `json:"next_by_subj"`         // "": any
}

// fetchStoredAt returns when the message with this seq was stored, or zero if there is none.
func (s *Stream) fetchStoredAt(ctx context.Context, seq uint64) (time.Time, error) {
	at, stored, err := s.findMessage(ctx, lookup{Seq: seq})
	if at != seq {
		return time.Time{}, err
	}
	return stored, err
}

// findMessage returns the seq and time of a message, or zero if there is none. It prefers a consumer, which every collector's
// role allows, and which leaves out the payload. If readers have taken all consumers, it requests the whole message.
func (s *Stream) findMessage(ctx context.Context, l lookup) (seq uint64, stored time.Time, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	seq, stored, err = s.findByConsumer(ctx, l)
	// The reply for a full batch exceeds max_payload, at which a leaf node would disconnect from its hub.
	if apiCode(err) == codeTooManyConsumers && !s.isRemoteDomain() {
		limitErr := err
		seq, stored, err = s.findByRequest(ctx, l)
		if err != nil {
			err = fmt.Errorf("%w; or let the collector publish to %s: %w", limitErr, s.messageGetSubject(), err)
		}
	}
	if err != nil {
		return 0, time.Time{}, fmt.Errorf("read a message header from the stream: %w", err)
	}
	return seq, stored, nil
}

func (s *Stream) findByConsumer(ctx context.Context, l lookup) (uint64, time.Time, error) {
	config := jetstream.ConsumerConfig{
		DeliverPolicy: jetstream.DeliverByStartSequencePolicy,
		OptStartSeq:   l.Seq,
		OptStartTime:  l.Time,
		FilterSubject: l.Subject,
		HeadersOnly:   true,
	}
	if l.Time != nil {
		config.DeliverPolicy = jetstream.DeliverByStartTimePolicy
	}
	c, err := s.createConsumer(ctx, config)
	if err != nil {
		return 0, time.Time{}, err
	}
	defer s.deleteConsumer(c)
	return streams.FetchFirstSeqAndTime(ctx, c)
}

// findByRequest does not use GetMsg of nats.go, which takes no time, and may ask a replica that is behind.
func (s *Stream) findByRequest(ctx context.Context, l lookup) (uint64, time.Time, error) {
	l.Subject = cmp.Or(l.Subject, ">")
	var reply struct {
		Message struct {
			Seq  uint64
			Time time.Time
		}
	}
	err := s.requestAPI(ctx, s.messageGetSubject(), l, &reply)
	if apiCode(err) == jetstream.JSErrCodeMessageNotFound {
		return 0, time.Time{}, nil
	}
	return reply.Message.Seq, reply.Message.Time, err
}

func (s *Stream) messageGetSubject() string { return s.apiSubject("STREAM.MSG.GET." + s.Name) }

// requestAPI sends a JetStream request and decodes its reply. The server's refusal is a *jetstream.APIError.
func (s *Stream) requestAPI(ctx context.Context, subject string, request, reply any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	answer, err := s.nc.RequestWithContext(ctx, subject, body)
	if err != nil {
		return err
	}
	var status struct{ Error *jetstream.APIError }
	if err := json.Unmarshal(answer.Data, &status); err != nil {
		return err
	}
	if status.Error != nil {
		return status.Error
	}
	return json.Unmarshal(answer.Data, reply)
}
