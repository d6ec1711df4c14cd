package otlp

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/logbraid/logbraid/internal/format/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// A server notes which records each request has, if any, and gives one answer after another; then it takes everything.
type server struct {
	t *testing.T

	mu      sync.Mutex
	answers []func() (*http.Response, error)
	got     []string
	said    []string // by the exporter, about records that were not sent
}

// will gives the next answers.
func (s *server) will(answers ...func() (*http.Response, error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answers = answers
}

var uid = regexp.MustCompile(`RUN0000001-(\d+)`)

func (s *server) RoundTrip(q *http.Request) (*http.Response, error) {
	z, err := gzip.NewReader(q.Body)
	if err != nil {
		s.t.Error(err)
		return nil, err
	}
	text, _ := io.ReadAll(z)
	var numbers []string
	for _, m := range uid.FindAllSubmatch(text, -1) {
		numbers = append(numbers, string(m[1]))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(numbers) > 0 {
		s.got = append(s.got, strings.Join(numbers, " "))
	}
	if len(s.answers) == 0 {
		return response(200, nil, "")()
	}
	next := s.answers[0]
	s.answers = s.answers[1:]
	return next()
}

func response(status int, header http.Header, body string) func() (*http.Response, error) {
	return func() (*http.Response, error) {
		return &http.Response{StatusCode: status, Status: fmt.Sprint(status), Header: header, Body: io.NopCloser(strings.NewReader(body))}, nil
	}
}

func down() (*http.Response, error) { return nil, errors.New("refused") }

// A log is what the exporter reads, and what it says.
type log struct {
	*server
	dir   string
	text  []byte
	seq   uint64
	place layout.Place
	*Exporter
}

func (l *log) start() {
	l.Exporter = Start(Config{
		URL: "http://example.test/v1/logs", Log: filepath.Join(l.dir, "app.jsonl"), State: filepath.Join(l.dir, "state"),
		Report: func(msg string, fields ...any) {
			l.server.mu.Lock()
			defer l.server.mu.Unlock()
			l.said = append(l.said, fmt.Sprint(msg, fields[2:]))
		},
		Diagnostics: slog.New(slog.DiscardHandler), transport: l.server,
	}, l.place)
}

// write commits a record.
func (l *log) write() {
	l.t.Helper()
	l.seq++
	line := encode.GetLine()
	defer line.Free()
	line.Start(time.Now(), record.Info, "load", "row")
	id := record.Identity{App: "etl", Worker: "w1", Run: "RUN0000001"}
	l.text = append(l.text, wire.AppendEnd(wire.AppendTail(bytes.Clone(line.Finish(1<<16)), id), l.seq)...)
	if err := os.WriteFile(filepath.Join(l.dir, "app.jsonl"), l.text, 0o600); err != nil {
		l.t.Fatal(err)
	}
	l.place = layout.Place{Generation: max(1, l.place.Generation), Offset: int64(len(l.text))}
	l.Committed(l.place)
}

// pass lets time pass, and a little more, so that the exporter is not about to do something.
func pass(d time.Duration) {
	time.Sleep(d + time.Millisecond)
	synctest.Wait()
}

// want compares the requests since the last call.
func (l *log) want(requests ...string) {
	l.t.Helper()
	l.server.mu.Lock()
	defer l.server.mu.Unlock()
	if fmt.Sprint(l.got) != fmt.Sprint(requests) {
		l.t.Errorf("requests with %q, want %q", l.got, requests)
	}
	l.got = nil
}

func TestExporter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &log{server: &server{t: t}, dir: t.TempDir()}
		l.start()
		pass(0)
		l.write()
		l.write()
		pass(pause)
		l.want("1 2")

		// An overloaded server gets the same again, when it wants it.
		l.will(response(503, http.Header{"Retry-After": {"90"}}, "busy"), response(401, nil, ""))
		l.write()
		pass(89 * time.Second)
		l.want("3")
		l.write()
		pass(2 * time.Second)
		l.want("3", "3", "4")

		// What it refuses is told, and the rest goes on.
		partial := protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType),
			protowire.AppendString(protowire.AppendTag(protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), 1), 2, protowire.BytesType), "too old"))
		l.will(response(400, nil, "bad"), response(200, http.Header{"Content-Type": {"application/x-protobuf"}}, string(partial)))
		for range 3 {
			l.write()
			pass(pause)
		}
		l.want("5", "6", "7")
		pass(tellEvery)
		if s := l.Stats(); s.Records != 5 || s.Refused != 2 || s.Errors != 2 || s.Behind > pause {
			t.Errorf("%+v", s)
		}
		if want := "[another system refused records[count 1 why 400: bad] another system refused records[count 1 why too old]]"; fmt.Sprint(l.said) != want {
			t.Errorf("said %v, want %s", l.said, want)
		}

		// A server that was down may have forgotten what it took last.
		l.write()
		pass(pause)
		l.will(down)
		l.write()
		pass(time.Second)
		l.want("8", "9", "8 9")
		l.will(down)
		pass(time.Second)
		l.want("8 9") // also when there was nothing to send

		// So has a new start to send that again, unless the last one ended in good order.
		l.end()
		<-l.done
		l.start()
		pass(time.Second)
		l.want("8 9")
		l.write()
		l.Close(context.Background())
		l.want("10")
		l.start()
		pass(time.Second)
		l.want()

		// The end does not wait for a server that is away.
		l.will(response(500, nil, ""), response(500, nil, ""))
		l.write()
		pass(pause)
		l.Close(context.Background())
		l.want("11")
	})
}

// What a power cut took from the log was sent. What stands there now is new.
func TestPlaceBehindTheEnd(t *testing.T) {
	l := &log{server: &server{t: t}, dir: t.TempDir(), place: layout.Place{Generation: 7, Offset: 300}}
	if err := os.WriteFile(filepath.Join(l.dir, "state"), []byte(`{"generation":7,"offset":500}`), 0o600); err != nil {
		t.Fatal(err)
	}
	l.start()
	l.Close(t.Context())
	if l.tail.Place != l.place {
		t.Errorf("goes on at %v, want %v", l.tail.Place, l.place)
	}
}

// The server is away from the first start on, until files are deleted that it did not have.
func TestDeletedFilesAreTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &log{server: &server{t: t}, dir: t.TempDir()}
		l.will(down, down, down, down)
		l.start()
		pass(0)
		l.write()
		pass(pause)
		l.place.Generation, l.text = 3, nil
		l.write()
		l.end() // as if killed
		<-l.done
		l.start()
		pass(time.Minute)
		l.want("1", "2", "2", "2", "2")
		l.Close(t.Context())
		if want := "[log files were deleted before another system had them[count 2]]"; fmt.Sprint(l.said) != want || l.Stats().Missed != 2 {
			t.Errorf("said %s, want %s; %+v", l.said, want, l.Stats())
		}
	})
}
