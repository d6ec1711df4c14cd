package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

var pagingSize = flag.Int("paging-mb", 1000, "size of the log for the measure paging, in MB")

// paging counts the bytes that "logbraid serve" reads for the lines of its page, with the requests that the page makes.
func paging(ctx context.Context, b *Bench) (results []Result, err error) {
	dir := filepath.Join(b.Dir, "paging")
	defer os.RemoveAll(dir)
	logbraid, err := b.command(ctx, "logbraid")
	if err != nil {
		return nil, err
	}
	if err := demoLog(ctx, dir, *pagingSize); err != nil {
		return nil, err
	}
	if err := new(cost).run(ctx, "", []string{logbraid, "jobs", "--dir", dir}); err != nil { // builds the index
		return nil, err
	}
	log, err := os.Stat(filepath.Join(dir, "app.jsonl"))
	if err != nil {
		return nil, err
	}
	s, stop, err := servePage(ctx, logbraid, dir)
	if err != nil {
		return nil, err
	}
	defer stop()
	const furtherPages = 50
	for _, view := range []struct{ what, query string }{
		{"the newest 200 lines", ""}, {"the oldest 200 lines", "forward"}, {"the newest 200 of one logger in the last job", "logger=trades&job=last"},
	} {
		var read []int64
		for from := ""; len(read) <= furtherPages; {
			bookmarks, n, err := s.page(ctx, view.query+"&from="+from)
			if err != nil {
				return nil, err
			}
			from, read = bookmarks[0], append(read, n)
			if view.query == "forward" {
				from = bookmarks[len(bookmarks)-1]
			}
		}
		fraction := func(what string, n int64) Result {
			return Result{What: what + ": percent of the log read", Got: 100 * float64(n) / float64(log.Size()), Limit: 1, AtMost: true,
				Detail: fmt.Sprintf("%.2f of %d MB", float64(n)/1e6, log.Size()/1e6)}
		}
		results = append(results, fraction(view.what, read[0]), fraction(fmt.Sprintf("the costliest of the next %d pages", furtherPages), slices.Max(read[1:])))
	}
	return results, nil
}

// A pageServer is a process of "logbraid serve".
type pageServer struct {
	pid            int
	address, token string
}

// servePage returns once the server has verified and counted the log, which it does in the background at its start.
func servePage(ctx context.Context, logbraid, dir string) (s pageServer, stop func(), err error) {
	cmd := exec.CommandContext(ctx, logbraid, "serve", "--dir", dir, "--http", "127.0.0.1:0")
	out, err := cmd.StdoutPipe()
	if err != nil {
		return s, nil, err
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		return s, nil, err
	}
	stop = func() { cmd.Process.Kill(); cmd.Wait() }
	url := regexp.MustCompile(`(http://\S+/)\?(token=\w+)`)
	for lines := bufio.NewScanner(out); s.pid == 0 && lines.Scan(); {
		if m := url.FindStringSubmatch(lines.Text()); m != nil {
			s = pageServer{cmd.Process.Pid, m[1], m[2]}
		}
	}
	for idle := false; !idle && err == nil; {
		var view string
		view, err = s.firstLine(ctx, "view?")
		idle = !strings.Contains(view, "being verified") && !strings.Contains(view, "reading the log")
		time.Sleep(time.Second)
	}
	if err != nil {
		stop()
	}
	return s, stop, err
}

func (s pageServer) firstLine(ctx context.Context, route string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, s.address+route+"&"+s.token, nil)
	if err != nil {
		return "", err
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", err
	}
	defer answer.Body.Close()
	return bufio.NewReader(answer.Body).ReadString('\n')
}

// page asks for 200 records, and returns their bookmarks and the bytes that the server read meanwhile.
func (s pageServer) page(ctx context.Context, query string) (bookmarks []string, read int64, err error) {
	before, err1 := bytesRead(s.pid)
	text, err2 := s.firstLine(ctx, "records?limit=200&"+query)
	after, err3 := bytesRead(s.pid)
	var page struct{ Records []struct{ Bookmark string } }
	if err := errors.Join(err1, err2, err3, json.Unmarshal([]byte(text), &page)); err != nil || len(page.Records) != 200 {
		return nil, 0, errors.Join(fmt.Errorf("%s: no full page: %.200s", query, text), err)
	}
	for _, r := range page.Records {
		bookmarks = append(bookmarks, r.Bookmark)
	}
	return bookmarks, after - before, nil
}
