package groups

import (
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// The failed exits of all of a master's commands share a group. The worker's name tells them apart, so that a command that
// fails every night does not hide another's first failure.

// CommandName returns the command that a worker's name stands for, if the group is one of failed exits, and otherwise "". It omits
// the parts of the name that look generated: w1 and w2, or trial-7 and trial-8, are copies of one command.
func (g *Group) CommandName(worker string) string {
	if !g.isOfFailedExits() {
		return ""
	}
	parts := strings.FieldsFunc(worker, func(r rune) bool { return strings.ContainsRune("-_./: ", r) })
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool {
		isHex := len(part) >= 4 && strings.Trim(part, "abcdefABCDEF") == "" // a part of a UUID may have no digit
		return hasDigit(part) || isHex && len(parts) >= partsOfUUID
	}), "-")
}

const partsOfUUID = 5

func hasDigit(s string) bool { return strings.ContainsAny(s, "0123456789") }

func (g *Group) isOfFailedExits() bool {
	exits := []string{wire.MsgWorkerFailed, wire.MsgWorkerKilled, wire.MsgWorkerNotStarted}
	return g.Logger == wire.OwnLogger && slices.ContainsFunc(exits, func(msg string) bool { return strings.HasPrefix(g.Text, msg) })
}

// hasNewCommand reports whether a command has failed in g, and in none of the known groups. The workers whose CommandName is empty,
// such as w1, are a command too.
func (g *Group) hasNewCommand(known []*Group) bool {
	return g.isOfFailedExits() && slices.ContainsFunc(g.Workers, func(worker string) bool {
		return !slices.ContainsFunc(known, func(k *Group) bool { return k.mayHaveCommand(g.CommandName(worker)) })
	})
}

func (g *Group) mayHaveCommand(name string) bool {
	return len(g.Workers) >= maxWorkers || slices.ContainsFunc(g.Workers, func(worker string) bool { return g.CommandName(worker) == name })
}
