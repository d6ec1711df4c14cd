package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

var victoriaLogsPath = flag.String("victorialogs", "victoria-logs", "VictoriaLogs' server; skipped if it is not there")

// compareVictoriaLogs loads the log into a server on loopback. Its times are those of a request to the running server, while
// logbraid's include the start of a process.
func (s searchBench) compareVictoriaLogs(ctx context.Context) (results []Result, err error) {
	if _, err := exec.LookPath(*victoriaLogsPath); err != nil {
		fmt.Fprintln(s.Progress, "skipped: needs -victorialogs")
		return nil, nil
	}
	port, err := freePort()
	if err != nil {
		return nil, err
	}
	address := fmt.Sprintf("127.0.0.1:%d", port)
	server := exec.Command(*victoriaLogsPath, "-httpListenAddr", address, "-storageDataPath", filepath.Join(s.dir, "victorialogs"), "-loggerLevel", "ERROR")
	server.Stderr = os.Stderr
	if err := server.Start(); err != nil {
		return nil, err
	}
	defer func() {
		peak := peakSoFar(server.Process.Pid)
		_ = server.Process.Kill()
		_ = server.Wait() // was killed
		if ingest := len(results) - 1; err == nil {
			results[ingest].What += fmt.Sprintf(" (its server took %.0f MB)", float64(peak)/1e6)
		}
	}()
	if err := s.round(ctx, s.dir).awaitPort(port); err != nil {
		return nil, err
	}
	v := victoriaLogs("http://" + address)
	if err := v.ingest(filepath.Join(s.dir, "app.jsonl")); err != nil {
		return nil, err
	}
	ingest, err := ownCPU(server.Process.Pid)
	if err != nil {
		return nil, err
	}
	var ours cost
	for _, q := range searchesWithTarget {
		var theirs cost
		ours = cost{}
		for range s.Rounds {
			if err := ours.run(ctx, s.dir, s.logs(q.ours...)); err != nil {
				return nil, err
			}
			began := time.Now()
			found, err := v.post("/select/logsql/query?query="+url.QueryEscape(q.logsQL), nil)
			theirs.wall = append(theirs.wall, time.Since(began).Seconds())
			if got, want := bytes.Count(found, []byte("\n")), bytes.Count(ours.output, []byte("\n")); err != nil || got != want {
				return nil, fmt.Errorf("%s: VictoriaLogs found %d of %d records: %v", q.what, got, want, err)
			}
		}
		results = append(results, compareCosts(q.what+": wall time", ours.wallPair("VictoriaLogs", &theirs), noLimit))
	}
	return append(results, compareCosts("from the file to the first answer, with ingest: CPU time", Pair{"VictoriaLogs", median(ours.cpu), ingest, "s"}, noLimit)), nil
}

// victoriaLogs is the URL of a server.
type victoriaLogs string

func (v victoriaLogs) ingest(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := v.post("/insert/jsonline?_msg_field=msg&_time_field=time&_stream_fields=app,worker", f); err != nil {
		return err
	}
	_, err = v.post("/internal/force_flush", nil)
	return err
}

func (v victoriaLogs) post(path string, body io.Reader) ([]byte, error) {
	answer, err := http.Post(string(v)+path, "application/stream+json", body)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s: %s", path, answer.Status, text)
	}
	return text, err
}
