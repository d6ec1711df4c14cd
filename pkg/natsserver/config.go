// Package natsserver configures the connection to a NATS server: its address and credentials. Publishers, collectors
// and consumers have it in the field NATS of their Config:
//
//	publisher.Config{NATS: natsserver.Config{URL: "nats://10.0.0.5:4222", Creds: "/run/secrets/worker.creds"}}
//
// Most programs do not need this package: they read the settings from the environment. Set URL to name a server in
// code, Join for a master on another machine, or InProcess for a server that your program runs. This package starts no
// server.
//
// # Why you cannot pass a connection
//
// logbraid takes no *nats.Conn, because its delivery depends on the options of its own connection. That connection
// retries forever, even after a refused password. It also turns off the reconnect buffer of nats.go: records wait in
// logbraid's buffer instead, which keeps them until they are acknowledged.
//
// # Secrets in memory
//
// If your program holds a token or a password, set [Config.Token] or [Config.Password]. Credentials, nkey seeds and
// certificates are read only from files. Write such a secret to a file with mode 0600 on a memory file system, such as
// /dev/shm on Linux, and put its path into the Config.
//
// Keep the file while the program runs, because it is read again at each attempt to connect. Any process of the same
// user can read the file, so you can also pass its path to the workers that your program starts.
package natsserver

import "github.com/nats-io/nats.go"

// Config holds the address of a NATS server and the credentials for it. The zero value means no server.
//
// The tags name the environment variables for the fields.
//
// Every file named here is read again at each attempt to connect: a changed credential needs no restart.
type Config struct {
	// URL is one server or several, separated by commas, such as nats://127.0.0.1:4222.
	URL string `envconfig:"LOGBRAID_NATS_URL" logbraid:"url"`
	// URLFile is a file whose first line holds what URL would. It takes precedence over URL as long as it can be read.
	// An embedded master keeps its address there, so that workers find it again on another port.
	URLFile string `envconfig:"LOGBRAID_NATS_URL_FILE"`

	// Join is a token of "logbraid join-token", JoinFile a file that holds one. It replaces address, credentials and TLS
	// settings. For workers only.
	Join     string `envconfig:"LOGBRAID_JOIN" logbraid:"secret"`
	JoinFile string `envconfig:"LOGBRAID_JOIN_FILE"`

	// Creds is a credentials file, which holds a user JWT and its seed. Set at most one of Creds, NKey, Token and User.
	Creds string `envconfig:"LOGBRAID_NATS_CREDS"`
	// NKey is a file with a user's nkey seed.
	NKey string `envconfig:"LOGBRAID_NATS_NKEY"`
	// Token is an authentication token, TokenFile a file that holds one.
	Token     string `envconfig:"LOGBRAID_NATS_TOKEN" logbraid:"secret"`
	TokenFile string `envconfig:"LOGBRAID_NATS_TOKEN_FILE"`
	// User has a Password, or one in PasswordFile.
	User         string `envconfig:"LOGBRAID_NATS_USER"`
	Password     string `envconfig:"LOGBRAID_NATS_PASSWORD" logbraid:"secret"`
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

	// Inbox replaces _INBOX as the prefix of reply subjects, for a server that gives each user its own.
	Inbox string `envconfig:"LOGBRAID_NATS_INBOX"`

	// Name is the connection's name in the server's monitoring and logs. Empty: one that names the worker.
	Name string
	// InProcess is a NATS server in this process, a *server.Server. URL and URLFile are then not used.
	InProcess nats.InProcessConnProvider

	//lint:ignore U1000 private.Of reaches it
	privateConfig
}

// Configured reports whether there is a server to connect to.
func (c Config) Configured() bool {
	hasURL := c.URL != "" || c.URLFile != ""
	hasJoinToken := c.Join != "" || c.JoinFile != ""
	return c.InProcess != nil || hasURL || hasJoinToken
}
