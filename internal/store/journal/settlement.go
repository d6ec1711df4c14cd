package journal

import "github.com/logbraid/logbraid/internal/base/verdict"

// SettlementVersion is the format version of a stored [Settlement].
const SettlementVersion = 1

// A Settlement asks the collector of a directory to accept findings. It lists them as verify saw them, so that later
// findings are not accepted with them.
type Settlement struct {
	Version int `json:"version"`
	verdict.Acceptance
	Runs       map[string]RunSettlement `json:"runs,omitempty"`
	History    verdict.History          `json:"history"` // its Excuses replace the current ones
	RolledBack map[string]uint64        `json:"rolled_back,omitempty"`
}

// A RunSettlement is what is settled of a run that had reached the seq Last.
type RunSettlement struct {
	Last uint64 `json:"last"`
	verdict.Settled
}
