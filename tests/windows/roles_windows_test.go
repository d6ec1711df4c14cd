package windows

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"time"

	system "golang.org/x/sys/windows"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var roles = map[string]func(args []string){
	"master": masterRole, "worker": workerRole, "crasher": crasherRole, "printer": printerRole, "parent": parentRole, "sleeper": sleeperRole,
	"talker": outputRole, "interrupter": interrupterRole, "arguments": argumentsRole,
}

func check(err error) {
	if err != nil {
		fmt.Println(err)
		os.Exit(99)
	}
}

func argumentsRole(args []string) { fmt.Printf("%q", args) }

// masterRole prints the environment of a worker, and runs until its input ends. A join token goes into the file "token".
func masterRole([]string) {
	m, err := embedded.FromEnv(context.Background())
	check(err)
	if token, err := m.JoinToken(); err == nil {
		check(os.WriteFile("token", []byte(token), 0o600))
	}
	check(json.NewEncoder(os.Stdout).Encode(m.WorkerEnv("w")))
	_, _ = io.Copy(io.Discard, os.Stdin)
	check(m.Close(context.Background()))
}

// workerRole LEDGERS N logs N records and records each in a ledger. It prints a line behind the first. With 0 it waits for
// its kill, and logs for the first seconds of that: a slow machine must not build up a backlog without end.
func workerRole(args []string) {
	limit, err := strconv.Atoi(args[1])
	check(err)
	pub, err := publisher.FromEnv()
	check(err)
	id := pub.Identity()
	ledger, err := checker.NewWriter(args[0], id.Worker, id.Run, true)
	check(err)
	log := pub.Logger("load")
	for n := 1; n <= cmp.Or(limit, 2000); n++ {
		entry := checker.Entry{Source: id.Run, N: n}.ID()
		log.Info("row", slog.String("id", entry), slog.String("pad", checker.Payload(entry, 200)))
		check(ledger.Append(0, n, "info", "load"))
		if n == 1 {
			fmt.Println("logging")
		}
		if n%10 == 0 && limit == 0 {
			time.Sleep(10 * time.Millisecond)
		}
	}
	if limit == 0 {
		time.Sleep(10 * testutil.Timeout)
	}
	check(pub.Close(context.Background()))
}

// crasherRole HOW logs 20 records and ends at once, without Close.
func crasherRole(args []string) {
	pub, err := publisher.FromEnv()
	check(err)
	for range 20 {
		slog.New(pub.SlogHandler()).Info("last words")
	}
	check(publisher.Do(context.Background(), func(context.Context) error {
		switch args[0] {
		case "panic":
			panic("boom")
		case "kill":
			me, _ := os.FindProcess(os.Getpid())
			check(me.Kill())
		}
		os.Exit(0)
		return nil
	}, "task", 17))
}

// printerRole GATE prints a line, waits until the file GATE exists, and prints more. GATE.done says that it has.
func printerRole(args []string) {
	fmt.Println("before the gate")
	awaitFile(args[0])
	for n := range 100 {
		_, err := fmt.Printf("behind the gate %d\r\n", n)
		check(err)
	}
	check(os.WriteFile(args[0]+".done", nil, 0o600))
}

// parentRole GATE starts a sleeper that holds its output, and ends once the file GATE exists.
func parentRole(args []string) {
	child := exec.Command(self, "sleeper")
	child.Stdout, child.Stderr = os.Stdout, os.Stderr
	check(child.Start())
	awaitFile(args[0])
}

// outputRole prints to both streams, with what Python would find in its environment, and fails.
func outputRole([]string) {
	fmt.Printf("out \u2713 %s %s\r\n", os.Getenv("PYTHONUNBUFFERED"), os.Getenv("PYTHONIOENCODING"))
	fmt.Fprint(os.Stderr, "err\r\n")
	os.Exit(7)
}

// interrupterRole GATE is parentRole, and then presses Ctrl-C in its console until it is ended.
func interrupterRole(args []string) {
	signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	parentRole(args)
	for end := time.Now().Add(testutil.Timeout); time.Now().Before(end); time.Sleep(2 * time.Second) {
		check(system.GenerateConsoleCtrlEvent(system.CTRL_C_EVENT, 0))
	}
}

// sleeperRole prints its process id, does nothing for long, and takes no notice of Ctrl-C.
func sleeperRole([]string) {
	signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	fmt.Println("child", os.Getpid())
	time.Sleep(2 * testutil.Timeout)
}

func awaitFile(path string) {
	for end := time.Now().Add(testutil.Timeout); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		if _, err := os.Stat(path); err == nil {
			return
		}
	}
}
