package source

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/config/settings"
)

// watchSettings warns while standing by if a takeover may reconfigure the stream, once for each difference. It polls, because
// the stream may be created or changed later. It has its own goroutine, so that a slow reply delays no takeover.
func (f *failover) watchSettings(ctx context.Context) {
	reported := ""
	for delay := time.Duration(0); backoff.Wait(ctx, delay); delay = watchEvery {
		if active, _ := f.state(); active || !f.stream.nc.IsConnected() {
			continue
		}
		request, cancel := context.WithTimeout(ctx, requestTimeout)
		st, err := f.stream.js.Stream(request, f.stream.Name)
		cancel()
		if err != nil {
			continue // the active collector reports an unreadable stream
		}
		found := f.stream.differences(st.CachedInfo().Config)
		if found != "" && found != reported {
			f.Diagnostics.Warn("this standby's stream settings differ; a takeover may change the stream", "stream", f.stream.Name, "differences", found)
		}
		reported = found
	}
}

// differences describes the settings that a start would change in a stream; "" if there are none.
func (o StreamOptions) differences(have jetstream.StreamConfig) string {
	want := o.config()
	want.Subjects = have.Subjects // checkPartner compares the partitions
	if o.OnDisk > 0 && have.MaxBytes > 0 {
		want.MaxBytes = min(want.MaxBytes, have.MaxBytes) // free disk space may have capped the same setting
	}
	want, _ = o.adapted(have, want, false)
	var found []string
	compare := func(setting string, ours, theirs any) {
		if ours != theirs {
			found = append(found, fmt.Sprintf("%s is %v, the stream has %v", setting, ours, theirs))
		}
	}
	compare("LOGBRAID_STREAM_MAX_BYTES", settings.Size(want.MaxBytes), settings.Size(have.MaxBytes))
	compare("LOGBRAID_STREAM_REPLICAS", want.Replicas, have.Replicas)
	compare("LOGBRAID_STREAM_COMPRESSION", strings.ToLower(want.Compression.String()), strings.ToLower(have.Compression.String()))
	compare("LOGBRAID_STREAM_DUPLICATES", want.Duplicates, have.Duplicates)
	return strings.Join(found, "; ")
}
