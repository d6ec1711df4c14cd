package embedded

import (
	"slices"
	"testing"
)

// However late a standby reports an exit, the leader logs one death.
func TestLeaderAwaitsAStandbysReport(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t.TempDir())
	cfg.Share, cfg.NoCrashOutput = true, true
	start(t, cfg)
	standby := start(t, cfg)
	deaths := func(log []entry, worker string) []entry {
		return slices.DeleteFunc(log, func(e entry) bool { return e.Worker != worker || e.DeadRun == "" })
	}
	kill := func(p *process) {
		p.line()
		_ = p.cmd.Process.Kill()
		p.wait()
	}
	supervised := startRole(t, "leave", standby.WorkerEnv("supervised")...)
	exited := standby.Supervise("supervised", supervised.cmd)
	kill(supervised)
	kill(startRole(t, "leave", standby.WorkerEnv("clock")...)) // its record shows that exitWait has passed
	eventually(t, cfg.Dir, func(log []entry) bool { return len(deaths(log, "clock")) > 0 })
	exited("")
	log := eventually(t, cfg.Dir, func(log []entry) bool { return len(deaths(log, "supervised")) > 0 })
	if got := deaths(log, "supervised"); len(got) != 1 || got[0].Msg == "worker died" {
		t.Errorf("deaths: %+v", got)
	}
}
