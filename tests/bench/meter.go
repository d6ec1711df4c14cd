package main

import (
	"io"
	"net"
	"net/url"
	"sync/atomic"
)

// A meter is a TCP proxy that counts the bytes of both directions.
type meter struct {
	net.Listener
	url   string // the server's, with the meter's address
	bytes atomic.Int64
}

func startMeter(serverURL string) (*meter, error) {
	u, err := url.Parse(serverURL)
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	address := u.Host
	u.Host = listener.Addr().String()
	m := &meter{Listener: listener, url: u.String()}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go m.forward(client, address)
		}
	}()
	return m, nil
}

// forward reports no errors: the client sees each as a closed connection.
func (m *meter) forward(client net.Conn, address string) {
	defer client.Close()
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, io.TeeReader(client, m))
	}()
	_, _ = io.Copy(client, io.TeeReader(server, m))
}

// Write counts p.
func (m *meter) Write(p []byte) (int, error) {
	m.bytes.Add(int64(len(p)))
	return len(p), nil
}
