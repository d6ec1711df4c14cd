// Package settings fills the Configs of publisher, collector, consumer and embedded master from flags and the environment. A
// flag overrides its variable, and the variable overrides the default. All problems are reported at once. A setting that is
// not given leaves its field unchanged, and each Config documents what the zero value means.
//
// Load reads the environment when it is called. Only programs and functions named FromEnv should do that.
//
// # Adding a setting
//
// Every setting needs a row in its section in table.go, and a Config field with the variable's name in an envconfig tag:
//
//	// Buffer is how many bytes ... Zero: 16 MiB.
//	Buffer int `envconfig:"LOGBRAID_BUFFER"`
//
// The flag is derived from these. Regenerate docs/reference/settings.md and commands.md with
//
//	go generate ./internal/config/settings ./internal/ui/logbraid
//
// Programs also pass the public Configs to envconfig's Process, which allocates every nil pointer to a struct. Such a field
// needs the tag ignored:"true", as does a list or map that text cannot fill. A secret or URL in a public Config needs the
// tag logbraid:"secret" or logbraid:"url", so that it is hidden when a program logs the Config.
//
// The row and the field are enough only if the struct that is loaded is also the one that uses the value. Between structs,
// values are copied by hand:
//
//   - An admin setting, such as AlertCauses, is declared in three structs. The two that are loaded need the tag:
//     admin.Options, and embedded.Config (pkg/embedded/config.go), which is copied to it. Package admin copies it again,
//     to the Config of the component that uses it, here alert.Config.
//   - A field of collector.Config applies to an embedded master only if embedded.Config has the same tagged field and its
//     collectorConfig method copies it.
//   - A worker's setting needs no copy; the steps are at workerSection. Only if a Go master must also set it in code, add
//     the field to embedded.Config. It is then no longer [Inherited], so pass it on in that type's publisherConfig method
//     and in pkg/embedded/workerenv.go, and list it in Config.inheritedByWorkers.
//   - If jobs share a log directory, only the settings of the master that holds it apply to server and collector. List such
//     a setting in Master.settings (pkg/embedded/share.go), so that a job which asks for another value gets a warning.
package settings

// EnvPrefix is the prefix of every logbraid environment variable.
const EnvPrefix = "LOGBRAID_"
