//go:build integration && linux

package deploy

import (
	"fmt"
	"testing"
)

// shop answers with whether the watchdog is for gunicorn's arbiter, and prints a line that looks like a warning of ours.
const shop = `import os, sys
def app(environ, start):
    print("time=now level=WARN msg=served", file=sys.stderr)
    start("200 OK", [])
    return [b"watchdog %r\n" % (os.environ["WATCHDOG_PID"] == str(os.getppid()))]
`

func TestSystemdServiceKeepsSocketAndReadiness(t *testing.T) {
	s := bootSystemd(t)
	s.write("shop.py", shop)
	s.write("shop.service", s.page.With("LogsDirectory=shop").Text+"WorkingDirectory=/work\nWatchdogSec=1h\n")
	s.write("shop.socket", "[Socket]\nListenStream=/run/shop.sock\n")
	s.must("install -m 644 shop.service shop.socket /etc/systemd/system && systemctl start shop.socket && systemctl start shop")
	const request = "curl -sS -m 60 --unix-socket /run/shop.sock http://localhost/ | grep -x 'watchdog True'"
	s.must(request)
	s.until("journalctl -u shop -o cat PRIORITY=6 | grep -x 'time=now level=WARN msg=served'")

	s.must("systemctl reload shop")
	s.until("grep 'Handling signal: hup' /var/log/shop/app.log")
	s.must(request)
	s.must("systemctl stop shop && systemctl is-active shop | grep -x inactive")
	s.must("grep 'Shutting down' /var/log/shop/app.log && logbraid verify --dir /var/log/shop")
}

// A collectorUnit is the shipped unit under a real systemd. $unit is its name, $env its settings and $nats the server's PID.
type collectorUnit struct{ *shell }

// installCollector follows the guide. Its "go build" copies the built command.
func installCollector(t *testing.T) collectorUnit {
	u := collectorUnit{bootSystemd(t)}
	u.must(`unit=logbraid-collector env=/etc/logbraid/collector.env; go() { cp collector "$3"; }`)
	u.startNATS()
	u.must("(set -e\n" + u.page.With("systemctl enable").Text + ")")
	return u
}

func (u collectorUnit) startNATS() { u.must("nats-server --addr 127.0.0.1 & nats=$!") }

// awaitProperties waits for properties such as ActiveState=active.
func (u collectorUnit) awaitProperties(properties ...string) {
	u.t.Helper()
	for _, property := range properties {
		u.until("systemctl show $unit | grep -x " + property)
	}
}

// awaitJournalLine waits for a line with exactly this priority.
func (u collectorUnit) awaitJournalLine(priority int, text string) {
	u.t.Helper()
	u.until(fmt.Sprintf("journalctl -t collector -o cat PRIORITY=%d | grep %q", priority, text))
}

func (u collectorUnit) checkCollects(dir string) {
	u.t.Helper()
	u.awaitProperties("ActiveState=active")
	u.must(fmt.Sprintf("logbraid exec --close-timeout 1m --nats-url nats://127.0.0.1:4222 -- echo row %[1]d && grep 'row %[1]d' %[2]s/app.jsonl", u.commandCount, dir))
}

func (u collectorUnit) checkStops() {
	u.t.Helper()
	u.must("systemctl stop $unit && systemctl is-active $unit | grep -x inactive")
}

func TestSystemdUnitSurvivesFullDisk(t *testing.T) {
	u := installCollector(t)
	u.checkStops()
	u.must("mount -t tmpfs -o size=8m tmpfs /var/log/logbraid && ! cp /dev/zero /var/log/logbraid/other")
	u.must("systemctl start --no-block $unit")
	u.until(`[ "$(systemctl show -P NRestarts $unit)" -gt 5 ]`) // systemd's default limit
	u.awaitJournalLine(3, "no space left")
	u.must("rm /var/log/logbraid/other")
	u.checkCollects("/var/log/logbraid")

	// With one more inode each time, every file of a start is the one that cannot be created, up to the handlers'.
	u.must(`(for inodes in $(seq 30); do
		mount -t tmpfs -o nr_inodes=$inodes tmpfs /srv
		timeout 60 collector run --dir /srv --nats-url nats://127.0.0.1:4222 2>error
		code=$?; cat error; [ $code = 1 ] || exit 1
		grep -q app.log error && exit
	done; exit 1)`)
}

func TestSystemdUnitWaitsForAddressAndServer(t *testing.T) {
	u := installCollector(t)
	u.must("echo LOGBRAID_HTTP=192.0.2.1:9464 >>$env && systemctl restart --no-block $unit")
	u.awaitJournalLine(3, "cannot assign requested address")
	u.checkStops() // between two attempts
	u.must("kill $nats; wait $nats; ! systemctl start $unit")
	u.must("ip address add 192.0.2.1/32 dev lo")
	u.awaitJournalLine(4, "level=WARN")
	u.checkStops() // while it waits for the server
	u.awaitJournalLine(3, "interrupted while starting")
	u.must("systemctl start --no-block $unit")
	u.until("curl -s http://192.0.2.1:9464/livez")
	u.startNATS()
	u.checkCollects("/var/log/logbraid")
}

// Go's exit code for a crash is ours for a bad setting.
func TestSystemdUnitCrashVersusBadSetting(t *testing.T) {
	u := installCollector(t)
	u.must("systemctl kill --signal ABRT $unit")
	u.awaitProperties("NRestarts=1")
	u.checkCollects("/var/log/logbraid")
	u.must("echo LOGBRAID_FSYNC=sometimes >>$env && ! systemctl restart $unit")
	u.awaitProperties("ActiveState=failed", "ExecMainStatus=2")
	u.awaitJournalLine(3, "LOGBRAID_FSYNC")
}

func TestSystemdUnitReportsLossAndChangesLogDir(t *testing.T) {
	u := installCollector(t)
	u.must("systemctl reload $unit")
	// A buffer overflows while the collector is frozen.
	u.must("systemctl kill --signal STOP $unit")
	u.must(`logbraid exec --nats-url nats://127.0.0.1:4222 --buffer 1MiB --overflow shed --close-timeout 1m -- \
		sh -c "seq 200000; systemctl kill --signal CONT $unit"`)
	u.checkStops()
	u.awaitJournalLine(4, "records dropped")
	u.awaitJournalLine(3, "verdict since the start: incomplete")

	u.must("(set -e\n" + u.page.With("ReadWritePaths").Text + ")")
	u.checkCollects("/srv/log")
}

func TestSystemdServiceWithoutAHomeKeepsItsBufferOverAKill(t *testing.T) {
	s := bootSystemd(t)
	s.write("etl", "#!/bin/sh\necho row $INVOCATION_ID\nexec sleep infinity\n")
	s.write("etl.service", s.page.With("StateDirectory=etl").Text)
	s.must("install etl /usr/local/bin && install -m 644 etl.service /etc/systemd/system && systemctl start etl")
	s.must("killed=$(systemctl show -P InvocationID etl)")
	s.until(`grep -rl "row $killed" /var/lib/etl/ --include '*.ring'`)
	s.must("systemctl kill --signal KILL etl")
	s.until("systemctl is-failed etl")

	s.must("nats-server --addr 127.0.0.1 & ./collector run --dir /srv/log --nats-url nats://127.0.0.1:4222 & systemctl start etl")
	s.until(`grep "row $killed" /srv/log/app.jsonl`)
}
