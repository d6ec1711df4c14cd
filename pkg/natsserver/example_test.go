package natsserver_test

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/pkg/publisher"
)

// A program that already runs a NATS server connects a collector and a publisher to it, without a socket.
func ExampleConfig_inProcess() {
	srv, err := server.NewServer(&server.Options{DontListen: true, NoSigs: true})
	if err != nil {
		log.Fatal(err)
	}
	srv.Start()
	defer srv.Shutdown()
	inProcess := natsserver.Config{InProcess: srv}

	dir, err := os.MkdirTemp("", "logs")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	c, err := collector.Start(ctx, collector.Config{
		NATS:     inProcess,
		Dir:      dir,
		Handlers: []string{"default://", "console://stdout?logger=orders&layout={msg}"},
	})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close(ctx)

	pub, err := publisher.New(publisher.Config{NATS: inProcess})
	if err != nil {
		log.Fatal(err)
	}
	defer pub.Close(ctx) // before the collector, which acknowledges its records

	pub.Logger("orders").Info("order placed")
	// Output: order placed
}
