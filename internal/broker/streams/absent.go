package streams

import (
	"errors"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// IsNoJetStream reports whether a request failed because the server or the account has no JetStream.
func IsNoJetStream(err error) bool {
	return errors.Is(err, nats.ErrNoResponders) ||
		errors.Is(err, jetstream.ErrJetStreamNotEnabled) ||
		errors.Is(err, jetstream.ErrJetStreamNotEnabledForAccount)
}

// ExplainNoJetStream adds the remedy to such an error, and returns any other as it is.
func ExplainNoJetStream(err error) error {
	if !IsNoJetStream(err) {
		return err
	}
	return fmt.Errorf("%w: stream delivery needs a NATS server with JetStream (nats-server -js), or behind a leaf node its domain "+
		"(LOGBRAID_NATS_DOMAIN); or set LOGBRAID_DELIVERY=direct", err)
}
