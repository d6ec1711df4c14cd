// Package otlpin serves OTLP/HTTP logs (opentelemetry-proto, docs/specification.md). It is a client of the collector like any
// other: it sends what it receives over NATS as foreign records, and answers once those are acknowledged.
//
//	config.go   settings
//	token.go    the bearer token, and a command's environment
//	server.go   HTTP: admission, limits, who is told of a refusal
//	body.go     reading and decompressing a body
//	jsonscan.go the syntax of JSON
//	json.go     a JSON request as protobuf
//	proto.go    the fields and values of a protobuf message
//	request.go  resources and scopes as NATS messages, by app and worker
//	record.go   a LogRecord as one of our lines
//	cut.go      records that are too long or malformed
//	send.go     NATS requests, one in flight for each app and worker of an HTTP request
//	answer.go   the responses
package otlpin
