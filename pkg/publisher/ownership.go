package publisher

import (
	"context"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/codec/redact"
)

// A logger stays bound to the publisher that made it, and a Publisher is one run. So when the run ends or the process gets
// another publisher, the old one forwards its loggers' records. Its ownership decides where, and what its Close does:
//
//	state                 records go to                      redaction rules     Close
//	stateShared
//	  open                its own run                        its own             ends the run
//	  closed, refs > 0    a successor, started on demand     the successor's     is forwarded to the later run, if any
//	  closed, refs == 0   its console                        its own             returns the earlier result
//	  with redirect       the new default, while it is open  the new default's   ends its own run
//	  only redactedBy     its own run                        its own, or else    ends its own run
//	                                                         the new default's
//	stateLent             its own run                        its own             flushes if refs > 0, otherwise ends the run
//	stateHandedOver       the successor that replaced it     the successor's     acts as FromEnv and Close on the
//	                                                                             successor: only flushes a lent one
//
// Close cannot know whether another Close will follow: a library may call FromEnv and never Close. So in stateShared each
// Close ends the run, whatever refs is, and the log is complete if the process exits then.

// ownership records who uses a publisher, and who has replaced it. It changes under processDefault's lock, and log calls
// read it without a lock.
type ownership struct {
	state atomic.Int32 // see setStateLocked

	// refs counts the users that may still log: the calls of FromEnv that no Close has matched, and the publishers whose
	// successor this is. At 0, a closed publisher starts no successor.
	refs atomic.Int64

	successor  atomic.Pointer[Publisher] // the later run that takes the records, after Close or a handover
	redirect   atomic.Pointer[Publisher] // the later default publisher that takes the records while it is open
	redactedBy atomic.Pointer[Publisher] // the later default publisher whose rules apply to the records that stay here
}

// The values of ownership.state.
const (
	stateShared     int32 = iota // any user's Close ends the run; every publisher starts so
	stateLent                    // the program made it with New, and lends it to the callers of FromEnv
	stateHandedOver              // it was started from the environment, and a Main or FromEnvWith has replaced it
)

func (o *ownership) is(state int32) bool { return o.state.Load() == state }

// setStateLocked makes every change of state:
//
//	event                                            from         to
//	a publisher from New becomes the default         stateShared  stateLent
//	it stops being the default                       stateLent    stateShared, without references
//	a Main or FromEnvWith replaces one from FromEnv  stateShared  stateHandedOver, which is final
//
// swapDefault displaces the default only until restore, so that publisher keeps its state.
func (o *ownership) setStateLocked(next int32) {
	o.state.Store(next)
	if next == stateShared {
		o.refs.Store(0)
	}
}

// unrefLocked drops one reference, and reports whether there was one.
func (o *ownership) unrefLocked() bool {
	if o.refs.Load() == 0 {
		return false
	}
	o.refs.Add(-1)
	return true
}

// hasNoOwner reports whether only Default or a package-level function has asked for p. The owner of a publisher from New
// holds no reference.
func (p *Publisher) hasNoOwner() bool { return p.cfg.fromEnv && p.ownership.refs.Load() == 0 }

// current returns the publisher that has taken p's latest records: p, its successor, or the redirect of either. It starts
// nothing, so the result may be closed. Use it to inspect or flush; use recipient to log.
func (p *Publisher) current() *Publisher {
	if next := p.ownership.successor.Load(); next != nil {
		p = next
	}
	if next := p.ownership.redirect.Load(); next != nil && !next.closed.Load() {
		return next
	}
	return p
}

// recipient returns the publisher that takes p's next record: the current one, or a new successor if p needs one.
func (p *Publisher) recipient() *Publisher {
	current := p.current()
	if p.needsRestart(current) {
		return p.restart()
	}
	return current
}

// needsRestart reports whether p still has a user, although its current run has ended. A publisher that was handed over to
// a master never restarts: a run from the environment would lack the master's ReplaceAttr.
func (p *Publisher) needsRestart(current *Publisher) bool {
	if !current.closed.Load() || p.ownership.refs.Load() == 0 {
		return false
	}
	return current.cfg.fromEnv || !p.ownership.is(stateHandedOver)
}

// restart makes the process's publisher p's successor, starting it if it is closed, and returns p's new recipient.
func (p *Publisher) restart() *Publisher {
	processDefault.Lock()
	defer processDefault.Unlock()
	if current := p.current(); !p.needsRestart(current) { // another log call was first
		return current
	}
	next, err := fromEnvLocked()
	if err != nil {
		p.logIfError("cannot restart the publisher: records go to standard error", err)
		p.ownership.refs.Store(0) // so that later records do not retry
		return p.current()
	}
	p.setSuccessorLocked(next)
	return next
}

// setSuccessorLocked sends p's records to next, and moves p's reference there from the previous successor.
func (p *Publisher) setSuccessorLocked(next *Publisher) {
	next.ownership.refs.Add(1)
	next.adoptLevels(p)
	if last := p.ownership.successor.Swap(next); last != nil {
		last.ownership.unrefLocked()
	}
}

// redactor returns the ReplaceAttr that applies to p's next record, or nil.
func (p *Publisher) redactor() redact.Func { return p.recipient().replaceAttr() }

// replaceAttr returns the ReplaceAttr for the records in p's own run, or nil.
func (p *Publisher) replaceAttr() redact.Func {
	if next := p.ownership.redactedBy.Load(); next != nil && p.cfg.ReplaceAttr == nil {
		return next.cfg.ReplaceAttr
	}
	return p.cfg.ReplaceAttr
}

// replaceOriginal returns the ReplaceOriginal for the records in p's own run, or nil.
func (p *Publisher) replaceOriginal() redact.Original {
	if next := p.ownership.redactedBy.Load(); next != nil && p.cfg.ReplaceOriginal == nil {
		return next.cfg.ReplaceOriginal
	}
	return p.cfg.ReplaceOriginal
}

// A closeAction is what one call of Close does.
type closeAction int

const (
	closeOwnRun    closeAction = iota // end the publisher's own run
	closeFlushOnly                    // the caller has only borrowed the publisher
	closeSuccessor                    // forward the call to the successor
	closeDefault                      // forward it to the process's publisher, which is a later run but not the successor
)

// chooseCloseLocked decides what Close does. hadRef is whether the call has matched a reference. successor may be nil.
func (p *Publisher) chooseCloseLocked(hadRef bool, successor *Publisher) closeAction {
	latest := processDefault.pub
	otherRunIsOpen := latest != nil && latest != successor && !latest.closed.Load()
	switch {
	case hadRef && p.closed.Load() && otherRunIsOpen: // another user has started that run, and may never end it
		return closeDefault
	case successor != nil:
		return closeSuccessor
	case hadRef && p.ownership.is(stateLent):
		return closeFlushOnly
	}
	return closeOwnRun
}

// detachUser drops the reference of a user that calls Close. It returns what to do, and to which publisher. A forwarded
// call comes with a reference to its target, which the target's release drops.
func (p *Publisher) detachUser() (action closeAction, target *Publisher) {
	processDefault.Lock()
	defer processDefault.Unlock()
	if p.ownership.is(stateHandedOver) {
		// Act as FromEnv followed by Close. p keeps its references and its successor, so its other loggers continue.
		p = p.current()
		p.ownership.refs.Add(1)
	}
	hadRef := p.ownership.unrefLocked()
	successor := p.ownership.successor.Swap(nil)
	action = p.chooseCloseLocked(hadRef, successor)
	switch action {
	case closeSuccessor:
		return action, successor
	case closeDefault:
		if successor != nil {
			successor.ownership.unrefLocked()
		}
		processDefault.pub.ownership.refs.Add(1)
		return action, processDefault.pub
	}
	return action, p
}

// release is Close by one of p's users.
func (p *Publisher) release(ctx context.Context) error {
	action, target := p.detachUser()
	if action == closeSuccessor || action == closeDefault {
		return target.release(ctx)
	}
	ctx, cancel := target.withCloseTimeout(ctx)
	defer cancel()
	if action == closeOwnRun {
		return target.close(ctx)
	}
	err := target.Flush(ctx)
	if err != nil {
		target.dumpUnacked() // the process may end now
	}
	return err
}
