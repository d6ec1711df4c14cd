// Package natscluster runs a JetStream cluster on loopback, in the process of a test or a benchmark.
package natscluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/freeport"
)

const host = "127.0.0.1"

// A Cluster is a set of servers. They do not advertise each other, so a client stays behind its proxy.
type Cluster struct {
	Servers []*server.Server

	options      []*server.Options
	reservations []io.Closer
}

// Start runs servers that store below dir, and waits until they are healthy. A single one is not clustered.
func Start(ctx context.Context, dir string, size int) (_ *Cluster, err error) {
	c := &Cluster{Servers: make([]*server.Server, size)}
	defer func() {
		if err != nil {
			c.Shutdown()
		}
	}()
	if err := c.configure(dir); err != nil {
		return nil, err
	}
	for i := range size {
		if err := c.start(ctx, i); err != nil {
			return nil, err
		}
	}
	if err := retry(ctx, c.checkHealth); err != nil {
		return nil, err
	}
	return c, nil
}

func (c *Cluster) configure(dir string) (err error) {
	var routes []*url.URL
	for i := range c.Servers {
		name := fmt.Sprint("n", i)
		o := &server.Options{ServerName: name, Host: host, NoSigs: true, NoLog: true, JetStream: true, StoreDir: filepath.Join(dir, name)}
		c.options = append(c.options, o)
		o.Port, err = c.reservePort()
		if err != nil || len(c.Servers) == 1 {
			return err
		}
		port, err := c.reservePort()
		if err != nil {
			return err
		}
		o.Cluster = server.ClusterOpts{Name: "c", Host: host, Port: port, NoAdvertise: true}
		routes = append(routes, &url.URL{Scheme: "nats", Host: fmt.Sprintf("%s:%d", host, port)})
	}
	for _, o := range c.options {
		o.Routes = routes
	}
	return nil
}

func (c *Cluster) reservePort() (int, error) {
	port, reservation, err := freeport.Reserve()
	if err == nil {
		c.reservations = append(c.reservations, reservation)
	}
	return port, err
}

// start retries, since another test's child keeps a port's previous listener open between fork and exec.
func (c *Cluster) start(ctx context.Context, i int) error {
	return retry(ctx, func() error {
		c.stop(i)
		s, err := server.NewServer(c.options[i].Clone())
		if err != nil {
			return err
		}
		c.Servers[i] = s
		s.Start()
		if !s.ReadyForConnections(10 * time.Second) {
			return fmt.Errorf("server %s does not listen", s.Name())
		}
		return nil
	})
}

func (c *Cluster) stop(i int) {
	if s := c.Servers[i]; s != nil {
		s.Shutdown()
		s.WaitForShutdown()
	}
}

func (c *Cluster) checkHealth() error {
	for _, s := range c.Servers {
		if health := s.Healthz(nil); health.Error != "" {
			return fmt.Errorf("server %s: %s", s.Name(), health.Error)
		}
	}
	return nil
}

// Restart replaces a server with one on the same ports and store, and waits until all are healthy.
func (c *Cluster) Restart(ctx context.Context, i int) error {
	if err := c.start(ctx, i); err != nil {
		return err
	}
	return retry(ctx, c.checkHealth)
}

// Shutdown stops all servers.
func (c *Cluster) Shutdown() {
	for i := range c.Servers {
		c.stop(i)
	}
	for _, reservation := range c.reservations {
		reservation.Close()
	}
}

// CreateStream retries until a new cluster's leader knows enough servers for the replicas. It then waits until s, the
// server of js, routes the stream's subjects: the reply can arrive before that.
func CreateStream(ctx context.Context, s *server.Server, js jetstream.JetStream, config jetstream.StreamConfig) (jetstream.Stream, error) {
	var stream jetstream.Stream
	err := retry(ctx, func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // without a leader, there is no reply
		defer cancel()
		stream, err = js.CreateStream(ctx, config)
		return err
	})
	if err != nil {
		return nil, err
	}
	return stream, retry(ctx, func() error {
		for _, subject := range config.Subjects {
			if !s.GlobalAccount().SubscriptionInterest(subject) {
				return fmt.Errorf("server %s does not route %s", s.Name(), subject)
			}
		}
		return nil
	})
}

func retry(ctx context.Context, try func() error) error {
	for {
		err := try()
		if err == nil {
			return nil
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		}
	}
}
