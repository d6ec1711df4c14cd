package wire

// LevelsSubject returns the subject on which a collector broadcasts temporary level changes. It is outside the log's
// subjects, so that no stream stores it.
func LevelsSubject(prefix string) string { return prefix + "-levels" }

// ChangeLevelsSubject returns the subject on which collectors receive requests for a level change.
func ChangeLevelsSubject(prefix string) string { return prefix + "-change-levels" }

// A LevelChange temporarily sets the levels of running workers. Every second the collector sends all active changes as a
// JSON array, so that workers that connect later get them too. An empty array ends them all.
type LevelChange struct {
	ID      string   `json:"id"`
	Apps    []string `json:"apps,omitempty"` // as in record.Filter
	Workers []string `json:"workers,omitempty"`
	Levels  string   `json:"levels"`  // as in LOGBRAID_LEVELS
	Seconds float64  `json:"seconds"` // time remaining
}
