//go:build integration && linux

package deploy

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// A cluster is the machines of read-a-cluster.md. Each has its own network, host name and ./logs, which no other can see.
// The shell is one more machine, with the NATS server, the workers and the readers.
type cluster struct{ *shell }

// partitionsOf has the partitions of each machine. a2 is the standby of a.
var partitionsOf = map[string]string{"a": "0-3", "a2": "0-3", "b": "4-7", "c": "8-11"}

func newCluster(t *testing.T, machines ...string) cluster {
	for _, tool := range []string{"curl", "nsenter", "openssl"} {
		need(t, tool)
	}
	c := cluster{newShell(t, "read-a-cluster.md")}
	c.write("hosts", "127.0.0.1 localhost\n10.0.0.1 nats victoria\n")
	c.must("hostname n1 && mount --bind hosts /etc/hosts && ip address add 10.0.0.1/32 dev lo && mkdir logs")
	for i, name := range machines {
		c.addMachine(name, fmt.Sprint("10.0.", i+1))
	}
	c.write("server.conf", listing.Read(t, "../../docs/guides/scaling.md").With("mappings {").Text)
	c.must("nats-server -c server.conf &")
	c.must("export LOGBRAID_NATS_URL=nats://nats:4222")
	c.runListings("openssl rand")
	return c
}

// addMachine creates namespaces, which an idle process keeps alive, and connects them to the shell's network.
func (c cluster) addMachine(name, subnet string) {
	c.t.Helper()
	expand := strings.NewReplacer("NAME", name, "SUBNET", subnet).Replace
	c.must(expand(`unshare --net --mount --uts sh -ec 'hostname NAME; mount -t tmpfs -o mode=750 disk logs; touch NAME.up; exec sleep infinity' &
		machine_NAME=$!`))
	c.until(expand("[ -e NAME.up ]"))
	c.must(expand(`ip link add to-NAME type veth peer name eth0 netns $machine_NAME &&
		ip address add SUBNET.1/24 dev to-NAME && ip link set to-NAME up && echo SUBNET.2 NAME >>hosts`))
	c.must(on(name, expand(`sh -ec 'ip address add SUBNET.2/24 dev eth0; ip link set eth0 up; ip route add default via SUBNET.1'`)))
}

// on returns the command line that runs a command on a machine.
func on(machine, command string) string {
	return fmt.Sprintf("nsenter --target $machine_%s --net --mount --uts --wd %s", machine, strings.TrimSpace(command))
}

// startCollector runs the guide's command with the machine's partitions.
func (c cluster) startCollector(machine string, flags ...string) {
	c.t.Helper()
	command := strings.Replace(c.page.With("logbraid collect").Text, partitionsOf["a"], partitionsOf[machine], 1)
	c.must(fmt.Sprintf("%s %s & collector_%s=$!", on(machine, command), strings.Join(flags, " "), machine))
	c.until(on(machine, "logbraid healthcheck --dir logs"))
}

func (c cluster) stopCollector(machine, signal string) {
	c.t.Helper()
	c.must(fmt.Sprintf("kill -%s $collector_%s && { wait $collector_%[2]s; true; }", signal, machine))
}

// runWorkers runs the guide's three workers, whose names hash to one collector each.
func (c cluster) runWorkers() {
	c.t.Helper()
	c.must("logbraid exec --app etl --worker w3 -- echo table loaded")
	c.must("! logbraid exec --app etl --worker w4 -- sh -c 'echo ERROR no such table; exit 2'")
	c.must("logbraid exec --app etl --worker w5 -- echo table loaded")
	for _, machine := range []string{"a", "b", "c"} {
		c.awaitOutput(on(machine, "logbraid logs --dir logs --logger stdout 2>/dev/null"), "...table...\n")
	}
}

// number runs a command that prints one number.
func (c cluster) number(command string) int {
	c.t.Helper()
	out, _ := c.run(command)
	n, err := strconv.Atoi(strings.TrimSpace(out))
	if err != nil {
		c.t.Fatalf("%s\nprints no number:\n%s", command, out)
	}
	return n
}

func TestGuideReadCluster(t *testing.T) {
	c := newCluster(t, "a", "b", "c")
	for _, machine := range []string{"a", "b", "c"} {
		c.startCollector(machine)
	}
	c.runWorkers()
	c.must(`[ -z "$(ls -A logs)" ]`)
	c.runListings("--since yesterday", "errors --dir http://a:9464")
	c.awaitOutput("logbraid jobs --failed --dir=http://{a,b,c}:9464", "...remote commands...\nnumber ...\n")

	c.must(strings.TrimSpace(c.page.With("--http 8080").Text) + " &")
	const everyWorker = "...table loaded\n...no such table\n...table loaded\n"
	c.awaitOutput("logbraid logs --logger stdout --dir http://localhost:8080", everyWorker)

	c.stopCollector("c", "TERM")
	c.runListings("--tail 20")
	c.must("! " + c.page.With("--tail 20").Script())
	c.must(on("c", c.page.With("serve --dir logs").Text) + " &")
	c.awaitOutput("logbraid logs --logger stdout --dir=http://{a,b,c}:9464", everyWorker)
}

func TestGuideExportCluster(t *testing.T) {
	long.Full(t)
	need(t, "victoria-logs")
	need(t, "jq")
	c := newCluster(t, "a", "a2", "b", "c")
	c.must("victoria-logs &")
	c.until("curl -f http://victoria:9428/health")
	c.must("export LOGBRAID_HANDLERS=otlp://victoria:9428/insert/opentelemetry/v1/logs")
	c.must("export LOGBRAID_DELIVERY=stream LOGBRAID_STREAM_MAX_BYTES=64MiB")
	const pair = "--stream LOGS@a --failover"
	c.startCollector("a", pair)
	c.startCollector("a2", pair)
	c.startCollector("b")
	c.startCollector("c")
	c.runWorkers()
	const byWorker = "service.name:=etl | stats by (service.instance.id) count_uniq(log.record.uid) n | sort by (service.instance.id)"
	c.awaitOutput("curl -s http://victoria:9428/select/logsql/query -d 'query="+byWorker+"' | jq -r .n", "1\n2\n1\n")

	// A worker logs numbered rows while its collector is killed, and until the standby has taken over.
	exported := func(pipes string) int {
		return c.number(fmt.Sprintf("curl -s http://victoria:9428/select/logsql/query -d 'query=row:* | %s n' | jq -r .n", pipes))
	}
	stored := func(machines string) int {
		return c.number("logbraid logs --where 'row>0' --dir=http://" + machines + ":9464 2>/dev/null | wc -l")
	}
	c.write("rows", `#!/bin/sh
		until [ -e stop ]; do row=$((row + 1)); printf '{"level":"info","msg":"loaded","row":%d}\n' $row; sleep 0.02; done
		echo $row >logged`)
	c.must("logbraid exec --app etl --worker w3 -- rows & worker=$!")
	harness.Until(t, "the first export", func() bool { return exported("count()") > 0 })
	c.stopCollector("a", "KILL")
	harness.Until(t, "the takeover", func() bool { return stored("a2") > 0 })
	c.must("touch stop && wait $worker")
	c.startCollector("a", pair)

	logged := c.number("cat logged")
	harness.Until(t, "each row once in the log", func() bool { return stored("{a,a2,b,c}") == logged })
	harness.Until(t, "each row in VictoriaLogs", func() bool { return exported("count_uniq(row)") == logged })
	copies := stored("a") + stored("a2")
	harness.Until(t, "the rows of both directories, and those that a resends", func() bool { return exported("count()") > copies })
	t.Logf("%d rows logged, %d in the two directories, %d in VictoriaLogs", logged, copies, exported("count()"))
	for pipes, want := range map[string]int{
		"count_uniq(log.record.uid)":               logged,
		"uniq by (log.record.uid, row) | sum(row)": logged * (logged + 1) / 2,
	} {
		if got := exported(pipes); got != want {
			t.Errorf("%s gives %d, want %d", pipes, got, want)
		}
	}
}
