// Package natsserver says which NATS server to use, and who we are to it. Workers, collectors and readers
// of the log have it in their configurations, in a field NATS:
//
//	publisher.Config{NATS: natsserver.Config{URL: "nats://10.0.0.5:4222", Creds: "/run/secrets/worker.creds"}}
//
// Most programs need none of it: they take it from the environment.
package natsserver

import "github.com/nats-io/nats.go"

// Config says where the NATS server is and who we are to it. The zero value means that there is none.
//
// The tags name the variables from which programs fill it. Where one is not set, the variable of the
// nats command line program counts: NATS_URL for LOGBRAID_NATS_URL and so on.
//
// Every file named here is read again at each attempt to connect: a changed credential needs no restart.
type Config struct {
	// URL is one server or several, separated by commas, such as nats://127.0.0.1:4222.
	URL string `envconfig:"LOGBRAID_NATS_URL"`
	// URLFile is a file whose first line holds what URL would. It wins over URL as long as it can be
	// read. An embedded master keeps its address there, so that workers find it again on another port.
	URLFile string `envconfig:"LOGBRAID_NATS_URL_FILE"`

	// Join is a token of "logbraid join-token", JoinFile a file that holds one. It replaces address, credentials and TLS
	// settings. For workers only.
	Join     string `envconfig:"LOGBRAID_JOIN"`
	JoinFile string `envconfig:"LOGBRAID_JOIN_FILE"`

	// Creds is a credentials file, which holds a user JWT and its seed. Set one of Creds, NKey, Token
	// and User at most.
	Creds string `envconfig:"LOGBRAID_NATS_CREDS"`
	// NKey is a file with a user's nkey seed.
	NKey string `envconfig:"LOGBRAID_NATS_NKEY"`
	// Token is an authentication token, TokenFile a file that holds one.
	Token     string `envconfig:"LOGBRAID_NATS_TOKEN"`
	TokenFile string `envconfig:"LOGBRAID_NATS_TOKEN_FILE"`
	// User has a Password, or one in PasswordFile.
	User         string `envconfig:"LOGBRAID_NATS_USER"`
	Password     string `envconfig:"LOGBRAID_NATS_PASSWORD"`
	PasswordFile string `envconfig:"LOGBRAID_NATS_PASSWORD_FILE"`

	// Cert and Key are PEM files, for a server that asks for a client's certificate.
	Cert string `envconfig:"LOGBRAID_NATS_CERT"`
	Key  string `envconfig:"LOGBRAID_NATS_KEY"`
	// CA is a PEM file with the authority that signed the server's certificate. Empty: the system's.
	CA string `envconfig:"LOGBRAID_NATS_CA"`
	// TLSFirst starts TLS before the server's greeting, for a server with tls { handshake_first: true }.
	TLSFirst bool `envconfig:"LOGBRAID_NATS_TLS_FIRST"`

	// Domain is the JetStream domain that holds the stream, where the server is a leaf node of it. Workers need none.
	Domain string `envconfig:"LOGBRAID_NATS_DOMAIN"`

	// Inbox takes the place of _INBOX as the first part of reply subjects, where the server gives each
	// user its own.
	Inbox string `envconfig:"LOGBRAID_NATS_INBOX"`

	// Name is the connection's name in what the server reports. Empty: one that names the worker.
	Name string
	// InProcess is a NATS server in this process, a *server.Server. URL and URLFile are then not used.
	InProcess nats.InProcessConnProvider
}

// Configured reports whether there is a server to connect to.
func (c Config) Configured() bool {
	return c.InProcess != nil || c.URL != "" || c.URLFile != "" || c.Join != "" || c.JoinFile != ""
}
