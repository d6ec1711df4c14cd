// Subscriber counts the records that workers publish, with nats.go and no package of logbraid. It prints the total after
// each message. docs/guides/consumers.md explains it.
package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"

	"github.com/klauspost/compress/s2"
	"github.com/nats-io/nats.go"
)

func main() {
	log.Fatal(run())
}

func run() error {
	nc, err := nats.Connect(cmp.Or(os.Getenv("NATS_URL"), nats.DefaultURL), nats.MaxReconnects(-1))
	if err != nil {
		return err
	}
	defer nc.Close()

	last := map[string]uint64{} // the highest seq of each run
	total := 0
	_, err = nc.Subscribe("logs.>", func(m *nats.Msg) {
		header := strings.Fields(m.Header.Get("Logbraid"))
		lines := m.Data // a batch; empty in a heartbeat and at the end of a run
		if slices.Contains(header, "enc=s2") {
			lines, _ = s2.Decode(nil, m.Data) // nil if it is damaged
		}
		for line := range bytes.Lines(lines) {
			var rec struct {
				Run string
				Seq uint64
			}
			if json.Unmarshal(line, &rec) == nil && rec.Seq > last[rec.Run] { // else it is a resend
				last[rec.Run] = rec.Seq
				total++
			}
		}
		fmt.Println(total, "records")
	})

	if err := cmp.Or(err, nc.Flush()); err != nil {
		return err
	}
	log.Println("subscribed")
	select {}
}
