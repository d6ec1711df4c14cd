package embedded

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
	kinds "github.com/logbraid/logbraid/internal/config/handler"
	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/collector"
)

// leaderSettings are the settings of a leader, which apply to the jobs that share its directory.
type leaderSettings struct {
	Job string `json:"job,omitempty"` // the leader's; "" before release 0.7.0

	// What workers must agree on. A standby keeps these when it takes over.
	Prefix     string   `json:"prefix"`
	Stream     string   `json:"stream"`
	BufferDirs []string `json:"buffer_dirs"`

	Handlers []string `json:"handlers"` // without consoles and secrets
	// Others has a hash of each further setting that is not at its default, by its variable.
	Others map[string]string `json:"others"`
}

const settingsVersion = 1

// A settingsFile lets a job join without asking the leader, which may be suspended.
type settingsFile struct {
	Version int    `json:"version"`
	Holder  string `json:"holder"` // the ID in the lock file; with any other holder the file is stale
	leaderSettings
}

// publishSettings does not sync the file, since it is stale after a power cut. Without it, jobs ask on the control socket.
func (m *Master) publishSettings() {
	holder, _ := filesystem.HolderOf(layout.State(m.state.log, layout.Lock))
	file := settingsFile{settingsVersion, holder.ID, m.settings()}
	file.Job = m.Job()
	if err := saveUnsynced(layout.State(m.state.log, layout.Terms), file); err != nil {
		m.cfg.Diagnostics.Info("cannot save the settings for jobs that share the directory", "error", err)
	}
}

// saveUnsynced writes a private file of JSON, which is renamed into place.
func saveUnsynced(path string, v any) error {
	f, err := filesystem.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, statefile.Private)
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(f).Encode(v), f.Close()); err != nil {
		return err
	}
	return filesystem.Rename(path+".new", path)
}

// settingsOf returns the settings that the holder of the lock has published.
func (s state) settingsOf(holder filesystem.Holder) (t leaderSettings, ok bool) {
	var file settingsFile
	_, err := statefile.Load(layout.State(s.log, layout.Terms), settingsVersion, &file)
	byHolder := holder.ID != "" && file.Holder == holder.ID
	return file.leaderSettings, err == nil && byHolder && len(file.BufferDirs) > 0
}

func (m *Master) settings() leaderSettings {
	c := m.cfg
	t := leaderSettings{Prefix: c.Prefix, Stream: c.Stream.Name, BufferDirs: m.state.bufferDirs, Others: map[string]string{}}
	for _, url := range handlerurl.WithDefaults(c.Dir, c.Handlers) {
		h, _ := handlerurl.Parse(url) // already validated
		name := h.URL
		if path, err := handlerurl.Below(m.state.log, h.Place); h.WritesFiles() && err == nil {
			_, options, _ := strings.Cut(h.URL, "?")
			name = strings.TrimSuffix(h.Kind+"://"+path+"?"+options, "?")
		}
		if h.Target() != kinds.Stream {
			t.Handlers = append(t.Handlers, name)
		}
	}
	for _, extra := range c.Extra {
		t.Handlers = append(t.Handlers, extra.Name)
	}
	slices.Sort(t.Handlers)
	host, port, _ := c.listen()
	for variable, v := range map[string]struct{ value, byDefault string }{
		"LOGBRAID_DELIVERY": {c.Delivery, collector.DeliveryDirect}, "LOGBRAID_FSYNC": {cmp.Or(c.FSync, "1s"), "1s"},
		"LOGBRAID_PREFIX": {c.Prefix, "logs"}, "LOGBRAID_STREAM": {c.Stream.Name, "LOGS"}, "LOGBRAID_BUFFER_DIR": {c.BufferDir, ""},
		"LOGBRAID_LISTEN": {host + ":" + strconv.Itoa(port), ":0"}, "LOGBRAID_HTTP": {c.HTTP, ""},
		"LOGBRAID_HUB": {c.Hub, ""}, "LOGBRAID_ALERT": {c.Alert, ""}, "LOGBRAID_OTLP_LISTEN": {c.OTLPListen, ""}, "LOGBRAID_OTLP_TOKEN": {c.OTLPToken, ""},
	} {
		if v.value != v.byDefault {
			t.Others[variable] = fmt.Sprintf("%.8x", sha256.Sum256([]byte(v.value)))
		}
	}
	return t
}

// adopt takes from the leader what workers must agree on, and warns of settings that have no effect while it leads.
// The default handlers are such a setting only if this master may take over.
func (m *Master) adopt(leader leaderSettings, mayTakeOver bool) {
	own, log := m.settings(), m.given.warnings()
	wantsOwn := mayTakeOver || len(m.cfg.Handlers)+len(m.cfg.Extra) > 0
	if wantsOwn && !slices.Equal(own.Handlers, leader.Handlers) {
		log.Warn("the master of the log directory has other handlers; they get this job's records while it runs",
			"its", strings.Join(leader.Handlers, " "), "ours", strings.Join(own.Handlers, " "))
	}
	maps.DeleteFunc(own.Others, func(variable, value string) bool { return leader.Others[variable] == value })
	if len(own.Others) > 0 {
		log.Warn("the master of the log directory has other settings; they apply to this job while it runs",
			"settings", strings.Join(slices.Sorted(maps.Keys(own.Others)), ","))
	}
	m.cfg.Prefix, m.cfg.Stream.Name, m.state.bufferDirs = leader.Prefix, leader.Stream, leader.BufferDirs
}
