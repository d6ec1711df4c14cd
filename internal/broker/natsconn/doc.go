// Package natsconn connects to a NATS server with the options that a logging pipeline needs, so that publisher, collector
// and consumer behave alike. A connection retries forever, detects a dead peer within seconds, rereads its credentials and
// address on each attempt, and never puts a credential into an error. nats.go's reconnect buffer is disabled: logbraid has
// its own buffer, which releases records only when they are acknowledged. A subscription that the server has refused is
// restored once the server allows it; see [Require].
//
// The package does not import the NATS server: a worker must not have one linked in.
package natsconn
