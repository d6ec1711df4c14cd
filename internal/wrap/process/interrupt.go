package process

import (
	"context"
	"os"
	"slices"
	"time"
)

// Interruptible calls do, and cancels its context on a stop signal. It is for times when no command is running to receive
// signals. It returns the stop signal, or nil. Other signals are kept for the commands.
//
// If do does not return within a second of the signal, it is abandoned and finished is false. The caller must then not
// access anything that do uses.
func (s *Supervisor) Interruptible(ctx context.Context, do func(context.Context)) (stop os.Signal, finished bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan struct{})
	go func() {
		defer close(done)
		do(ctx)
	}()
	var kept []os.Signal
	defer func() {
		for _, sig := range kept {
			select {
			case s.signals.c <- sig:
			default:
			}
		}
	}()
	var giveUp <-chan time.Time
	for {
		select {
		case <-done:
			return stop, true
		case <-giveUp:
			return stop, false
		case sig := <-s.signals.c:
			if !slices.Contains(StopSignals, sig) || s.signals.wasIgnored(sig) {
				kept = append(kept, sig)
			} else if stop == nil {
				stop, giveUp = sig, time.After(quitTimeout)
				cancel()
			}
		}
	}
}
