// Package server runs the NATS server inside a master, and authenticates its clients.
//
// A master issues tokens with [Tokens], also while another master runs the server. The master that holds the log
// directory creates a [Server] with [New], and its first in-process connection starts it.
//
// This package links nats-server, so nothing that a worker imports may import it.
package server

// The files of this package.
//
//	options.go      Options, and the nats-server's options that follow from them
//	server.go       starting, restarting and stopping; choosing the port
//	log.go          the nats-server's logger
//	hub.go          copying records to a hub
//	store.go        detecting that JetStream's store has failed
//	tokens.go       the token files of workers and readers
//	auth.go         checking a client's credential; disconnecting revoked clients
//	permissions.go  what each kind of client may do
