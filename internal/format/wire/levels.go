package wire

// LevelsSubject is where a collector says which levels hold for a while. It is none of the log's own subjects, so that no
// stream keeps it.
func LevelsSubject(prefix string) string { return prefix + "-levels" }

// ChangeLevelsSubject is where collectors are asked for such a change.
func ChangeLevelsSubject(prefix string) string { return prefix + "-change-levels" }

// A LevelChange sets levels of running workers for a while. Every second the collector sends all changes that are in force, as a JSON
// array, so that workers that connect later get them too. An empty array ends them all.
type LevelChange struct {
	ID      string   `json:"id"`
	Apps    []string `json:"apps,omitempty"` // as in record.Filter
	Workers []string `json:"workers,omitempty"`
	Levels  string   `json:"levels"`  // as in LOGBRAID_LEVELS
	Seconds float64  `json:"seconds"` // that are left
}
