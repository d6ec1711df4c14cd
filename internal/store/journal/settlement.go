package journal

import "github.com/logbraid/logbraid/internal/base/verdict"

// SettlementVersion is that of a stored [Settlement].
const SettlementVersion = 1

// A Settlement asks the collector of a directory to accept findings. It states them as verify saw them, so that what has
// happened since is not accepted with them.
type Settlement struct {
	Version int `json:"version"`
	verdict.Acceptance
	Runs       map[string]RunSettlement `json:"runs,omitempty"`
	History    verdict.History          `json:"history"` // with the Excuses that are to replace the present ones
	RolledBack map[string]uint64        `json:"rolled_back,omitempty"`
}

// A RunSettlement is what is settled of a run that had come as far as Last.
type RunSettlement struct {
	Last uint64 `json:"last"`
	verdict.Settled
}
