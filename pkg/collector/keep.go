package collector

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/logdir"
)

// resolveKeep parses Config.Keep, and gives its rotation and retention to the handlers that it covers.
func (rc *resolvedConfig) resolveKeep(l *problem.List) {
	var reason string
	rc.keep, reason = parseKeep(rc.Keep)
	if reason != "" {
		l.Add(settingKeep, rc.Keep, reason, "30d 10GiB")
	}
	if rc.keep == (logdir.Keep{}) {
		return
	}
	var covered []*handlerurl.Spec
	for i, h := range rc.handlers {
		if h.WritesFiles() && (h.Overridable || !h.FileOptions.HasRetention()) {
			covered = append(covered, &rc.handlers[i])
		}
	}
	rc.keepIsUnused = len(covered) == 0
	for _, h := range covered {
		o := h.FileOptions
		if h.Overridable && rc.keep.Size > 0 {
			o.MaxTotalSize = 0
			if o.RotateEvery == 0 { // or Cover would choose no size in its place
				o.RotateSize = 0
			}
		}
		if !h.Uncompressed {
			o.Compression = cmp.Or(o.Compression, layout.Zstd)
		}
		h.FileOptions = rc.keep.Cover(o, len(covered))
	}
}

// ambiguousLimit matches 6m, which is minutes to Go, megabytes to Docker and months to many people, and 6M, which is months to systemd.
var ambiguousLimit = lazyregexp.New(`^(\+?[\d.]+m|([1-9]|1[0-2])M)$`)

// parseKeep is stricter than the parser of the stream's limits, because a misread value would delete the only copy of a record.
func parseKeep(text string) (_ logdir.Keep, reason string) {
	for word := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		if _, err := strconv.ParseFloat(word, 64); err == nil {
			return logdir.Keep{}, word + " needs a unit, with no space before it"
		}
		if ambiguousLimit.MatchString(word) {
			n, _ := strconv.ParseFloat(word[:len(word)-1], 64) // for the examples only
			return logdir.Keep{}, fmt.Sprintf("%s could be a size or an age: write %[2]gmin for minutes, %[3]gd for months, or %[2]gMiB for megabytes",
				word, n, 30*n)
		}
	}
	limits, err := source.ParseRetention(text)
	switch {
	case err != nil:
		return logdir.Keep{}, "must be an age, a size, or one of each"
	case 0 < limits.Bytes && limits.Bytes < logdir.MinKeepSize:
		return logdir.Keep{}, "the size must be at least " + settings.Size(logdir.MinKeepSize).String()
	case 0 < limits.Age && limits.Age < time.Second:
		return logdir.Keep{}, "the age must be at least 1s"
	}
	return logdir.Keep{Age: limits.Age, Size: limits.Bytes}, ""
}

// groupLimit returns how many bytes one commit may take. Retention acts between commits, so a small log needs small ones.
func (rc *resolvedConfig) groupLimit() int {
	if rc.keep.Size == 0 {
		return maxGroupBytes
	}
	return int(min(rc.keep.Size/logdir.CommitDivisor, maxGroupBytes))
}

// measureLog updates what Stats reports of the files. Stats itself must answer while the disk hangs.
func (w *writer) measureLog() { w.usage.Store(new(w.dir.Usage())) }
