package record

// An Identity identifies the writer of a record. App and Worker stay the same across restarts; Run identifies one
// lifetime of a publisher.
type Identity struct {
	App    string `json:"app"`
	Worker string `json:"worker"`
	Run    string `json:"run"`
}
