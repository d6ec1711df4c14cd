// Package destination decides where records go. An entry point describes what it was given in a [Request], and [FromEnv]
// applies the rule:
//
//  1. A Python script or embedded.Main under a wrapper on this machine logs to that wrapper.
//  2. A directory given in the call or by a flag gets the log.
//  3. Otherwise the records go to the server that a flag or one of [ServerVariables] names.
//  4. Otherwise the entry point's default applies.
//
// Each [EntryPoint] says how it differs.
package destination

// An EntryPoint is a way to start logging.
type EntryPoint int

const (
	// Run is "logbraid run". It is a wrapper itself, so an outer one is a server like any other.
	Run EntryPoint = iota
	// Main is embedded.Main. It also keeps its directory if LOGBRAID_LISTEN is set, or if the join token is its own.
	Main
	// Start is embedded.Start. It never sends to a server, and joins only a wrapper that has the same directory.
	Start
	// Script is the process behind Python's setup_logging. The module applies rule 1 itself, and then starts no process.
	Script
)

// A Request is what an entry point was given, apart from the environment.
type Request struct {
	Entry EntryPoint
	// Dir is the directory that would get the log. The decision for Run does not depend on it.
	Dir string
	// DirIsDefault means that neither the call nor a variable has set Dir.
	DirIsDefault bool
	// OwnLog means that the call or a flag gives a directory, or an address to listen on. Start implies it.
	OwnLog bool
	// OwnJob means that the caller is a command of logbraid, which never becomes part of an outer job.
	OwnJob bool
	// ServerFlag means that a flag names a server.
	ServerFlag bool
}

// A Target is a kind of destination.
type Target string

const (
	Wrapper   Target = "wrapper"   // the log of Decision.Outer
	Directory Target = "directory" // the entry point's own
	Server    Target = "server"    // the one that the connection settings name
	None      Target = "none"      // a script has no default directory
)

// A Decision is where the records go.
type Decision struct {
	Target Target
	Outer  *Outer // nil unless the target is Wrapper

	overridesDir bool // the user has set a directory that is not the wrapper's
}

// FromEnv decides where the records of this process go. It changes no file.
func FromEnv(r Request) Decision {
	if outer := wrapperFromEnv(r); outer != nil {
		return Decision{Target: Wrapper, Outer: outer, overridesDir: !r.DirIsDefault && !outer.HasDir(r.Dir)}
	}
	return Decision{Target: targetFromEnv(r)}
}

// wrapperFromEnv applies rule 1. It returns nil if the process logs to no wrapper.
func wrapperFromEnv(r Request) *Outer {
	switch {
	case r.OwnJob:
	case r.Entry == Main:
		return OuterFromEnv()
	case r.Entry == Start:
		if outer := OuterFromEnv(); outer.HasDir(r.Dir) && outer.IsWrapper {
			return outer
		}
	}
	return nil
}

// targetFromEnv applies the other rules.
func targetFromEnv(r Request) Target {
	joinsRemoteMaster := r.Entry == Main || r.Entry == Script
	switch {
	case joinsRemoteMaster && isRemoteMasterDirFromEnv(r.Dir):
		return Server
	case r.OwnLog, r.Entry == Start:
		return Directory
	case r.Entry == Main && staysMasterFromEnv(r.Dir):
		return Directory
	case r.ServerFlag, serverVarFromEnv() != "":
		return Server
	case r.Entry == Script:
		return None
	}
	return Directory
}

// UnusedVarFromEnv returns the variable that the decision overrides, or "". dir is the entry point's directory. The answer
// depends on its current join token, which a master replaces or removes when it starts.
func (d Decision) UnusedVarFromEnv(dir string) string {
	switch {
	case d.overridesDir:
		return "LOGBRAID_DIR"
	case d.Target == Directory:
		return otherServerVarFromEnv(dir)
	}
	return ""
}

// NoticeFromEnv returns the result of [Decision.UnusedVarFromEnv] for a log in dir as a sentence for the user, or "".
func (d Decision) NoticeFromEnv(dir string) string {
	variable := d.UnusedVarFromEnv(dir)
	if variable == "" {
		return ""
	}
	return variable + " is not used: the log is written to " + dir
}
