// Package otlpin serves OTLP/HTTP logs (opentelemetry-proto, docs/specification.md). It is an ordinary client of the
// collector: it sends what it receives over NATS as foreign records, and responds once they are acknowledged.
//
//	config.go   settings
//	token.go    the bearer token, and a command's environment
//	server.go   HTTP: admission, limits, and reporting of refusals; reading and decompressing a body
//	jsonscan.go JSON syntax
//	json.go     transcoding a JSON request to protobuf
//	proto.go    the fields and values of a protobuf message
//	request.go  converting resources and scopes to NATS messages, by app and worker
//	record.go   converting a LogRecord to a logbraid line; records that are too long or malformed
//	password.go redacting the URL passwords of a record with an exception
//	send.go     NATS requests, one in flight for each app and worker of an HTTP request
//	link.go     the connection to NATS, its replacement and its health
//	inbox.go    matching replies to NATS requests
//	response.go HTTP responses
package otlpin
