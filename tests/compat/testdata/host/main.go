// Host is a program as users wrote it against 0.2.0. It does what the examples do not: awkward values, text through
// package log, a crash output of its own, a deadline that has passed, a flood.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"math"
	"net"
	"net/url"
	"os"
	"runtime/debug"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
)

func main() {
	ctx := context.Background()
	map[string]func(context.Context){"values": values, "stdlog": stdlog, "crash": crash, "deadline": deadline, "flood": flood}[os.Args[1]](ctx)
}

func must[V any](v V, err error) V {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

type state int

func (state) String() string { return "done" }

type order struct {
	ID    int
	Price float64
}

func values(ctx context.Context) {
	m := must(embedded.Start(ctx, embedded.Config{}))
	defer m.Close(ctx)
	pub := must(m.Publisher("master"))
	pub.InstallLogrus(nil)
	slog.SetDefault(slog.New(pub.SlogHandler()))
	for name, v := range map[string]any{
		"int": 7, "big": uint64(math.MaxUint64), "float": 1.5, "nan": math.NaN(), "bool": true, "nil": nil, "bytes": []byte("abc"),
		"duration": 1500 * time.Millisecond, "at": time.Unix(1e9, 0).UTC(), "err": errors.New("no"), "error": errors.New("no"),
		"state": state(2), "order": order{1, 2.5}, "list": []int{1}, "map": map[string]int{"a": 1},
		"ip": net.IPv4(192, 0, 2, 1), "url": must(url.Parse("postgres://etl@db.example/x")),
	} {
		logrus.WithField(name, v).Info("logrus " + name)
		slog.Info("slog "+name, name, v)
		slog.Default().WithGroup("g").Info("group "+name, name, v)
	}
	log.Print("package log")
}

// stdlog logs text that begins like a level.
func stdlog(ctx context.Context) {
	m := must(embedded.Start(ctx, embedded.Config{}))
	defer m.Close(ctx)
	slog.SetDefault(slog.New(must(m.Publisher("master")).SlogHandler()))
	log.Print("table loaded")
	log.Println("err:", nil)
	log.Printf("error: %.4f", 0.0132)
	log.Print("alert: sent to 3 subscribers")
	log.Print("Critical: path has 12 tasks")
}

func crash(ctx context.Context) {
	if err := debug.SetCrashOutput(must(os.Create("crash.txt")), debug.CrashOptions{}); err != nil {
		log.Fatal(err)
	}
	must(embedded.Start(ctx, embedded.Config{}))
	go panic("boom")
	select {}
}

// deadline closes a publisher whose master is gone.
func deadline(ctx context.Context) {
	pub := must(publisher.FromEnv())
	slog.New(pub.SlogHandler()).Info("nobody takes this")
	ctx, cancel := context.WithDeadline(ctx, time.Now())
	defer cancel()
	began := time.Now()
	err := pub.Close(ctx)
	fmt.Println("error:", err != nil, "waited for the close timeout:", time.Since(began) >= 5*time.Second)
}

func flood(ctx context.Context) {
	pub := must(publisher.FromEnv())
	defer pub.Close(ctx)
	l := slog.New(pub.SlogHandler())
	for range 200_000 {
		l.Info("flood")
	}
}
