package source

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
)

// A TakenError says that another collector takes the same records by direct delivery. Two would each acknowledge what the other may not have
// written yet, so that after a restart both logs have gaps.
type TakenError struct {
	Subject string
	By      string // who it says it is
}

func (e *TakenError) Error() string {
	return fmt.Sprintf("another collector takes the records under %s already: %s; stop it first, or give each its own apps (LOGBRAID_APPS), "+
		"or set LOGBRAID_DELIVERY=stream everywhere, with which each collector writes a complete log", e.Subject, e.By)
}

// Claim returns an error when another collector takes the same records. Otherwise the records are ours until the connection is
// closed, and collectors that start later are told so. If who is empty, Claim only asks: with stream delivery there may be several
// collectors. It waits for the server until ctx ends.
//
// When two start at the same moment, each would refuse because of the other. So each has a random name, and the lesser name wins.
//
// The subjects are below the collector's own inbox, because every user may use that. The connection must not get its own messages
// (nats.NoEcho).
func Claim(ctx context.Context, nc *nats.Conn, prefix string, apps []string, who string, log *slog.Logger) error {
	inbox := nc.NewInbox()
	under := inbox[:strings.LastIndexByte(inbox, '.')] + ".collector-of."
	subjects := Subjects(prefix, apps)
	name := rand.Text()
	var settled atomic.Bool
	var err error
	if who != "" {
		heard := slices.Clone(subjects)
		for wider := prefix; wider != ""; wider = wider[:max(strings.LastIndexByte(wider, '.'), 0)] {
			heard = append(heard, wider+".*") // who asks for all that is below it
		}
		for _, subject := range heard {
			_, failed := nc.Subscribe(under+subject, func(m *nats.Msg) {
				if settled.Load() || string(m.Data) > name {
					_ = m.Respond([]byte(who))
				}
			})
			err = errors.Join(err, failed)
		}
	}
	askAll := func() {
		for _, subject := range subjects {
			if err == nil {
				err = ask(ctx, nc, under, subject, name, log)
			}
		}
	}
	askAll()
	if who != "" && err == nil && nc.ConnectedClusterName() != "" {
		select {
		case <-time.After(spread):
		case <-ctx.Done():
		}
		askAll()
	}
	if errors.Is(err, nats.ErrPermissionViolation) {
		log.Warn("cannot find out whether another collector takes the same records", "error", err)
		err = nil
	}
	settled.Store(err == nil)
	return err
}

// spread is more than the servers of a cluster need to tell each other of a subscription. Of two collectors that start at the same moment at
// different servers, neither would find the other before.
const spread = time.Second / 2

// ask returns a TakenError when another collector takes a subject.
func ask(ctx context.Context, nc *nats.Conn, under, subject, name string, log *slog.Logger) error {
	var taken *TakenError
	tries := 0
	at := under + strings.TrimSuffix(subject, ">") + "who"
	err := untilReady(ctx, nc, at, func(ctx context.Context) error {
		// One that was killed a moment ago may still be on the server's list, and does not answer.
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		answer, err := nc.RequestWithContext(ctx, at, []byte(name))
		switch {
		case errors.Is(err, nats.ErrNoResponders):
			return nil
		case err != nil:
			if tries++; tries == 3 {
				log.Warn("waiting for another collector, which does not answer: stop it", "subjects", subject)
			}
			return err
		}
		taken = &TakenError{Subject: subject, By: string(answer.Data)}
		return nil
	})
	if taken != nil {
		return taken
	}
	if err != nil {
		return fmt.Errorf("look for other collectors: %w", err)
	}
	return nil
}
