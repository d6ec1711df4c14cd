package logdir

import "github.com/logbraid/logbraid/internal/store/layout"

// These have moved to package layout.
type Place = layout.Place

const Zstd = layout.Zstd

var (
	Unpack           = layout.Unpack
	FileName         = layout.FileName
	ParseCompression = layout.ParseCompression
)

func ParseRotated(name string) (string, uint64, bool) {
	r, _ := layout.ParseRotated(name)
	return r.Base, r.Number, r.Numbered() && !r.Temporary
}
