package windows

import (
	"bytes"
	"embed"
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"unsafe"

	system "golang.org/x/sys/windows"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/python"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

//go:embed testdata/*.py
var scripts embed.FS

// interpreter runs the Python in PATH, since the Store's placeholder has that name too.
var interpreter = sync.OnceValues(func() (string, error) {
	path, err := exec.Command("python", "-c", "import sys; print(sys.executable)").Output()
	return strings.TrimSpace(string(path)), err
})

// A site is a working directory with the scripts of testdata, and the module and the program as pip installs them.
type site struct {
	t                    *testing.T
	dir, python, program string
	env                  []string
}

// newSite has the layout of a virtual environment.
func newSite(t *testing.T) *site { return newSiteAt(t, `Lib\site-packages`) }

func newSiteAt(t *testing.T, packages string) *site {
	t.Helper()
	path, err := interpreter()
	if err != nil {
		t.Skip("no python in PATH:", err)
	}
	dir := workDir(t)
	prefix, temp := filepath.Join(dir, "a prefix"), filepath.Join(dir, "temp")
	s := &site{t: t, dir: dir, python: path, program: filepath.Join(prefix, "Scripts", "logbraid.exe")}
	s.env = []string{"PYTHONPATH=" + filepath.Join(prefix, packages), "TMP=" + temp, "TEMP=" + temp}
	testutil.Must(t, os.CopyFS(filepath.Join(prefix, packages), python.Files))
	testutil.Must(t, os.CopyFS(dir, scripts))
	testutil.Must(t, os.Mkdir(temp, 0o700))
	testutil.Must(t, os.Mkdir(filepath.Dir(s.program), 0o700))
	program, err := os.ReadFile(self)
	testutil.Must(t, err)
	testutil.Must(t, os.WriteFile(s.program, program, 0o700))
	t.Cleanup(func() {
		for _, pid := range s.runningPIDs() {
			terminate(t, pid, 1)
		}
	})
	return s
}

// command is the command line of a script, with warnings as errors.
func (s *site) command(script string, args ...string) []string {
	return append([]string{s.python, "-W", "error", filepath.Join("testdata", script)}, args...)
}

// script returns a script's process, which is not started yet.
func (s *site) script(script string, args ...string) *process {
	p := prepare(s.t, s.dir)
	p.Path, p.Args, p.Env = s.python, s.command(script, args...), append(p.Env, s.env...)
	return p
}

// wrappedScript is script under "logbraid run".
func (s *site) wrappedScript(script string, args ...string) *process {
	p := prepare(s.t, s.dir, append([]string{"run", "--"}, s.command(script, args...)...)...)
	p.Env = append(p.Env, s.env...)
	return p
}

// runningPIDs returns the processes of the site's program.
func (s *site) runningPIDs() (pids []uint32) {
	program, err := os.Stat(s.program)
	testutil.Must(s.t, err)
	snapshot, err := system.CreateToolhelp32Snapshot(system.TH32CS_SNAPPROCESS, 0)
	testutil.Must(s.t, err)
	defer system.CloseHandle(snapshot)
	entry := system.ProcessEntry32{Size: uint32(unsafe.Sizeof(system.ProcessEntry32{}))}
	for err := system.Process32First(snapshot, &entry); err == nil; err = system.Process32Next(snapshot, &entry) {
		if image, err := os.Stat(imageOf(entry.ProcessID)); err == nil && os.SameFile(image, program) {
			pids = append(pids, entry.ProcessID)
		}
	}
	return pids
}

func imageOf(pid uint32) string {
	process, err := system.OpenProcess(system.PROCESS_QUERY_LIMITED_INFORMATION, false, pid)
	if err != nil {
		return ""
	}
	defer system.CloseHandle(process)
	path := make([]uint16, system.MAX_LONG_PATH)
	size := uint32(len(path))
	_ = system.QueryFullProcessImageName(process, 0, &path[0], &size)
	return system.UTF16ToString(path)
}

// terminate ends a process as taskkill /F does, and waits for that.
func terminate(t *testing.T, pid, code uint32) {
	t.Helper()
	process, err := system.OpenProcess(system.SYNCHRONIZE|system.PROCESS_TERMINATE, false, pid)
	testutil.Must(t, err)
	defer system.CloseHandle(process)
	testutil.Must(t, system.TerminateProcess(process, code))
	_, err = system.WaitForSingleObject(process, system.INFINITE)
	testutil.Must(t, err)
}

// awaitExit waits until nothing of the site's program runs. The log must then be complete.
func (s *site) awaitExit() {
	s.t.Helper()
	testutil.Until(s.t, "the background process to end", func() bool { return len(s.runningPIDs()) == 0 })
	if verdict := run(s.t, s.dir, 0, "verify").stdout.String(); !strings.Contains(verdict, "complete") {
		s.t.Error(verdict)
	}
}

// checkNoTempFiles checks the temporary directory.
func (s *site) checkNoTempFiles() {
	s.t.Helper()
	testutil.Must(s.t, fs.WalkDir(os.DirFS(filepath.Join(s.dir, "temp")), ".", func(path string, _ fs.DirEntry, err error) error {
		if path != "." {
			s.t.Error("left behind:", path)
		}
		return err
	}))
}

// await returns the text of a file that a script renames into place.
func (s *site) await(name string) (text string) {
	s.t.Helper()
	testutil.Until(s.t, name, func() bool {
		data, err := filesystem.ReadFile(filepath.Join(s.dir, name))
		text = string(data)
		return err == nil
	})
	return text
}

// openGate lets a script pass a gate.
func (s *site) openGate(gate string) {
	testutil.Must(s.t, os.WriteFile(filepath.Join(s.dir, gate), nil, 0o600))
}

// find returns the fields of the records with this message.
func (s *site) find(msg string) (found []map[string]any) {
	text, _ := filesystem.ReadFile(filepath.Join(s.dir, "logs", "app.jsonl"))
	for line := range bytes.Lines(text) {
		var fields map[string]any
		if json.Unmarshal(line, &fields) == nil && fields["msg"] == msg {
			found = append(found, fields)
		}
	}
	return found
}
