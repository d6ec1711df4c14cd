// Package otlpin serves OTLP/HTTP logs (opentelemetry-proto, docs/specification.md). It is a client of the collector like any
// other: it sends what it receives over NATS as foreign records, and answers once those are acknowledged.
//
//	config.go   settings
//	token.go    the bearer token, and a command's environment
//	server.go   HTTP: admission, limits, answers
//	json.go     a JSON request as protobuf
//	proto.go    the fields and values of a protobuf message
//	request.go  resources and scopes as NATS messages
//	record.go   a LogRecord as one of our lines
//	send.go     NATS requests, one in flight for each HTTP request
package otlpin
