// Package settings fills the Configs of publisher, collector, consumer and embedded master from flags and
// environment: a flag wins over its variable, the variable over the default, and everything that is wrong is told at once.
//
// To add a setting, add a field to the Config, with the variable's name in an envconfig tag, and a row to its section in table_*.go:
//
//	// Buffer is how many bytes ... Zero: 16 MiB.
//	Buffer int `envconfig:"LOGBRAID_BUFFER"`
//
// What is not given is left at its zero value, and each Config says what that means.
//
// The environment is read when Load is called, by programs and by functions named FromEnv, and nowhere else.
package settings

// Prefix begins the name of every variable of ours.
const Prefix = "LOGBRAID_"
