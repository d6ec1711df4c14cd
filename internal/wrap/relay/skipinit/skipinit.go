// Package skipinit keeps a relay process from running the package initializers of the program that it is a copy of.
// They may create files, take locks or be slow; see docs/adr/0008.
//
// Among the packages whose imports are initialized, Go next initializes the one whose path sorts first. Apart from runtime
// and unsafe, this package imports only syscall, so it runs before os and everything that imports os. It must not import
// more. In a process that is not a relay, it does nothing beyond checking that.
//
// The build tag logbraid_norelay leaves this package out of a program.
package skipinit

// IsRelay reports whether this process was started as a relay. If so, the caller must not let main run: its package
// initializers may have been skipped.
func IsRelay() bool { return isRelay }

// Skipped reports whether this process skips the initializers that a relay does not need.
func Skipped() bool { return skipped }

var isRelay, skipped bool

func init() {
	isRelay = startedAsRelay()
	if !isRelay {
		return
	}
	tasks := initTasks()
	for _, t := range tasks {
		if t.state != pending {
			continue
		}
		pkg := t.pkg()
		if pkg == modulePrefix+"internal/wrap/relay" { // its initializer never returns
			break
		}
		if !needed(pkg) {
			t.state = finished
		}
	}
	skipped = len(tasks) > 0
}

const modulePrefix = "github.com/logbraid/logbraid/"

// neededPrefixes lists import path prefixes that cover every package a relay imports. They must import nothing from outside
// the list, because a package must not be initialized without its imports. A test checks both.
var neededPrefixes = [...]string{
	"archive", "bufio", "bytes", "cmp", "compress", "container", "context", "crypto", "database", "debug", "embed",
	"encoding", "errors", "expvar", "flag", "fmt", "go", "hash", "html", "image", "index", "internal", "io", "iter", "log",
	"maps", "math", "mime", "net", "os", "path", "plugin", "reflect", "regexp", "runtime", "slices", "sort", "strconv",
	"strings", "structs", "sync", "syscall", "testing", "text", "time", "unicode", "unique", "unsafe", "uuid", "vendor",
	"weak",

	"github.com/creack/pty", "github.com/gofrs/flock", "github.com/kelseyhightower/envconfig",
	"github.com/klauspost/compress", "github.com/nats-io/nkeys", "github.com/nats-io/nuid", "github.com/sirupsen/logrus",
	"github.com/nats-io/nats.go", "github.com/nats-io/nats%2ego", // as symbol names spell it
	"golang.org/x/crypto", "golang.org/x/sys", "golang.org/x/term", "golang.org/x/text",

	modulePrefix + "internal/base", modulePrefix + "internal/codec", modulePrefix + "internal/config",
	modulePrefix + "internal/broker/destination", modulePrefix + "internal/broker/join",
	modulePrefix + "internal/broker/natsconn", modulePrefix + "internal/broker/streams",
	modulePrefix + "internal/format", modulePrefix + "internal/store", modulePrefix + "internal/worker", modulePrefix + "internal/wrap",
	modulePrefix + "pkg/natsserver", modulePrefix + "pkg/publisher", modulePrefix + "pkg/record", modulePrefix + "python",
}

// needed reports whether a package is initialized in a relay.
func needed(pkg string) bool {
	for _, root := range neededPrefixes {
		if pkg == root || isBelow(pkg, root) {
			return true
		}
	}
	return false
}

// isBelow reports whether pkg begins with root and a slash. This package must not import strings.
func isBelow(pkg, root string) bool {
	n := len(root)
	return len(pkg) > n && pkg[:n] == root && pkg[n] == '/'
}
