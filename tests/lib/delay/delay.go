// Package delay puts a server at a distance.
package delay

import (
	"bytes"
	"net"
	"time"
)

// Listen starts a proxy on loopback that adds a round trip time, and does not limit the bandwidth.
func Listen(target string, roundTrip time.Duration) (net.Listener, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", target)
			if err != nil {
				client.Close()
				continue
			}
			go copyDelayed(server, client, roundTrip/2)
			go copyDelayed(client, server, roundTrip/2)
		}
	}()
	return listener, nil
}

// copyDelayed writes what it reads from src to dst after a delay, and closes dst at the end.
func copyDelayed(dst, src net.Conn, delay time.Duration) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	inFlight := make(chan chunk, 1<<14)
	go func() {
		defer close(inFlight)
		buf := make([]byte, 256<<10)
		for {
			n, err := src.Read(buf)
			if err != nil {
				return
			}
			inFlight <- chunk{bytes.Clone(buf[:n]), time.Now().Add(delay)}
		}
	}()
	defer dst.Close()
	for c := range inFlight {
		time.Sleep(time.Until(c.due))
		if _, err := dst.Write(c.data); err != nil {
			src.Close()
		}
	}
}
