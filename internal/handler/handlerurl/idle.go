package handlerurl

import "github.com/logbraid/logbraid/internal/store/layout"

// IdleOptions returns the options that are set but have no effect, because they apply to rotated files and the handler never
// rotates.
func (s Spec) IdleOptions() (names []string) {
	f := s.Files
	if f.Rotate > 0 || f.Every > 0 {
		return nil
	}
	if f.MaxAge > 0 && HasPlaceholders(s.Place) { // such a handler rotates its idle files
		return nil
	}
	for _, option := range []struct {
		name string
		set  bool
	}{{"keep", f.Keep > 0}, {"max_age", f.MaxAge > 0}, {"max_total", f.MaxTotal > 0}, {"compress", f.Compress != layout.NoCompression}} {
		if option.set {
			names = append(names, option.name)
		}
	}
	return names
}
