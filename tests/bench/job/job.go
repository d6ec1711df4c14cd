// Package job is what the processes of a round share: how a worker gets its work, and the text of its records.
package job

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"strconv"
	"time"
	"unsafe"
)

// Environment variables by which a process gets its work. Those of a single role are declared where they are used.
const (
	RoleVariable    = "BENCH_ROLE"
	workerVariable  = "BENCH_WORKER"
	recordsVariable = "BENCH_RECORDS"
	paceVariable    = "BENCH_PACE"
	busyVariable    = "BENCH_BUSY"
)

// NATSTimeout replaces nats.go's defaults of a few seconds, which a busy machine can exceed. The bench does not use
// tests/lib/natsclient, which would link the test libraries into the processes that it measures.
const NATSTimeout = 5 * time.Minute

// A Job is the part of the load that one worker does.
type Job struct {
	Worker  int
	Records int
	Pace    time.Duration // between two records; 0: as fast as it goes
	Busy    bool          // compute between two records, instead of sleeping
}

// Env is the job as FromEnv reads it.
func (j Job) Env() []string {
	return []string{
		fmt.Sprintf("%s=%d", workerVariable, j.Worker),
		fmt.Sprintf("%s=%d", recordsVariable, j.Records),
		fmt.Sprintf("%s=%s", paceVariable, j.Pace),
		fmt.Sprintf("%s=%t", busyVariable, j.Busy),
	}
}

// FromEnv is the job of this process.
func FromEnv() (Job, error) {
	j := Job{Busy: os.Getenv(busyVariable) == "true"}
	for name, v := range map[string]*int{workerVariable: &j.Worker, recordsVariable: &j.Records} {
		n, err := strconv.Atoi(os.Getenv(name))
		if err != nil {
			return Job{}, fmt.Errorf("%s: %w", name, err)
		}
		*v = n
	}
	var err error
	if j.Pace, err = time.ParseDuration(os.Getenv(paceVariable)); err != nil {
		return Job{}, fmt.Errorf("%s: %w", paceVariable, err)
	}
	return j, nil
}

// Each calls log with every message of the job; msg is there until log returns.
func (j Job) Each(log func(msg string, i int)) {
	if j.Busy {
		j.eachBusy(log)
		return
	}
	var msg []byte
	if j.Pace == 0 {
		for i := range j.Records {
			msg = Message(msg[:0], j.Worker, i)
			log(unsafeString(msg), i)
		}
		return
	}
	begin := time.Now()
	tick := time.NewTicker(max(j.Pace, time.Millisecond))
	defer tick.Stop()
	for i := 0; i < j.Records; {
		<-tick.C
		for due := min(j.Records, int(time.Since(begin)/j.Pace)); i < due; i++ {
			msg = Message(msg[:0], j.Worker, i)
			stamp(msg)
			log(unsafeString(msg), i)
		}
	}
}

// marker is what a message begins with: the check looks for it in the lines of every contestant, whatever their format.
const marker = "rec w"

// Message appends the message of a worker's record i: about 80 bytes that differ from record to record.
func Message(dst []byte, worker, i int) []byte {
	dst = append(dst, marker...)
	dst = strconv.AppendInt(dst, int64(worker), 10)
	dst = append(dst, '#')
	dst = strconv.AppendInt(dst, int64(i), 10)
	texts := Texts()
	return append(append(dst, "; "...), texts[(1000*worker+i)%len(texts)]...)
}

// unsafeString is a message as the string that it is logged as, without a copy: garbage of the load's own, the same for all,
// would only hide their differences. Every contestant has encoded it by the time its log call returns.
func unsafeString(msg []byte) string { return unsafe.String(unsafe.SliceData(msg), len(msg)) }

// Find reports whose record a line has, and which. found is false if it has none: a system's own line. whole is false if it is torn.
func Find(line []byte) (worker, i int, found, whole bool) {
	at := bytes.Index(line, []byte(marker))
	if at < 0 {
		return 0, 0, false, false
	}
	rest := line[at+len(marker):]
	number, rest, _ := bytes.Cut(rest, []byte{'#'})
	index, _, closed := bytes.Cut(rest, []byte{';'})
	worker, err1 := strconv.Atoi(string(number))
	i, err2 := strconv.Atoi(string(index))
	return worker, i, true, closed && err1 == nil && err2 == nil
}

// Count counts the markers of records in b. One that is cut off at the end of b is not counted; it is whole again when the last
// Overlap bytes of b precede the next read.
func Count(b []byte) int { return bytes.Count(b, []byte(marker)) }

// Overlap is one byte less than a marker has.
const Overlap = len(marker) - 1

// stamp puts the time into a message.
func stamp(msg []byte) {
	at := strconv.AppendInt([]byte(" at="), time.Now().UnixNano(), 10)
	copy(msg[bytes.IndexByte(msg, ';')+1:], append(at, ' '))
}

// CalledAt is the time at which a paced worker logged the record of a line; false if the line has none.
func CalledAt(line []byte) (time.Time, bool) {
	_, at, ok := bytes.Cut(line, []byte("; at="))
	if !ok {
		return time.Time{}, false
	}
	digits, _, _ := bytes.Cut(at, []byte{' '})
	ns, err := strconv.ParseInt(string(digits), 10, 64)
	return time.Unix(0, ns), err == nil
}

// Await prints "ready" and waits for "go".
func Await() error {
	Texts() // before the clock runs
	fmt.Println("ready")
	_, err := bufio.NewReader(os.Stdin).ReadString('\n')
	return err
}
