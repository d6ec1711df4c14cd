//go:build unix

package harness

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/checker"
)

// LedgerPublisher is a publisher that writes a ledger of what it logs, for roles and for tests that log from their own process. It
// is not safe for concurrent use.
type LedgerPublisher struct {
	*publisher.Publisher
	ledger *checker.Writer
	n      int
}

// NewLedgerPublisher creates a ledger for pub in dir.
func NewLedgerPublisher(pub *publisher.Publisher, dir string) (*LedgerPublisher, error) {
	id := pub.Identity()
	ledger, err := checker.NewWriter(dir, id.Worker, id.Run, true)
	return &LedgerPublisher{Publisher: pub, ledger: ledger}, err
}

// LogRows logs n records, each with payload bytes of text from checker.Payload.
func (l *LedgerPublisher) LogRows(n, payload int) error {
	log := l.Logger("etl.load")
	for range n {
		l.n++
		e := checker.Entry{Source: l.Identity().Run, N: l.n, Level: "info", Logger: "etl.load"}
		fields := []slog.Attr{slog.String("id", e.ID())}
		if payload > 0 {
			fields = append(fields, slog.String("pad", checker.Payload(e.ID(), payload)))
		}
		log.Info("row", fields...)
		if err := l.ledger.Append(0, l.n, e.Level, e.Logger); err != nil {
			return fmt.Errorf("write ledger: %w", err)
		}
	}
	return nil
}

// Close closes the publisher and ends the ledger.
func (l *LedgerPublisher) Close(ctx context.Context) error {
	if err := l.Publisher.Close(ctx); err != nil {
		return fmt.Errorf("close publisher: %w", err)
	}
	s := l.Stats()
	return l.ledger.End(s.Logged, s.Dropped)
}
