package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// disk is an in-memory file system that tracks what has been synced. It can lose power. Each write and each directory change
// since the last sync of that file or directory is then kept or lost independently.
//
// Processes access it through mounts. A mount counts its calls, and can fail any of them or kill the process there.
type disk struct {
	mu            sync.Mutex
	root          *node
	inodes        uint64
	freeBytes     int64 // bytes that may still be written; negative: no limit
	locks         map[string]*mount
	renameBlocked map[string]bool // names below the log directory that cannot be renamed
	now           time.Time
	powerCuts     int    // number of power cuts
	device        uint64 // device number; a power cut may change it
	nfs           bool   // a failed sync drops the unsynced bytes, also for readers
}

// node is a file or directory.
type node struct {
	inode   uint64
	dir     bool
	link    string // symbolic link
	data    []byte
	links   int
	time    time.Time
	entries map[string]*node

	// The synced state, and the changes since.
	stable        []byte
	changes       []change
	stableEntries map[string]*node
	renames       []entryChange
}

// change is a write at an offset or, without data, a truncation.
type change struct {
	at       int64
	data     []byte
	truncate bool
}

// entryChange sets names; nil removes one.
type entryChange map[string]*node

func newDisk() *disk {
	d := &disk{freeBytes: -1, locks: map[string]*mount{}, now: time.Unix(1_800_000_000, 0), device: 1}
	d.root = d.newNode(true)
	return d
}

func (d *disk) newNode(dir bool) *node {
	d.inodes++
	n := &node{inode: d.inodes, dir: dir, time: d.now}
	if dir {
		n.links = 1
		n.entries = map[string]*node{}
		n.stableEntries = map[string]*node{}
	}
	return n
}

// mount gives a process its view of the disk.
func (d *disk) mount() *mount { return &mount{disk: d} }

// find follows a path; symbolic links are followed if follow is set.
func (d *disk) find(name string, follow bool) (*node, error) {
	n := d.root
	for _, part := range strings.Split(strings.Trim(path.Clean(name), "/"), "/") {
		if part == "" || part == "." {
			continue
		}
		next := n.entries[part]
		if next == nil {
			return nil, fs.ErrNotExist
		}
		if next.link != "" && follow {
			var err error
			if next, err = d.find(next.link, true); err != nil {
				return nil, err
			}
		}
		n = next
	}
	return n, nil
}

// set changes names in a directory.
func (n *node) set(c entryChange) {
	for name, to := range c {
		if old := n.entries[name]; old != nil {
			old.links--
		}
		if to == nil {
			delete(n.entries, name)
		} else {
			n.entries[name] = to
			to.links++
		}
	}
	n.renames = append(n.renames, c)
}

// losePower discards an arbitrary part of the unsynced changes, and releases all locks. The device number may change.
func (d *disk) losePower(r *rand.Rand) {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.locks)
	d.powerCuts++
	d.device += uint64(r.IntN(2))
	seen := map[*node]bool{}
	d.root.losePower(r, seen)
	for n := range seen {
		n.links = 0
	}
	d.root.links = 1
	for n := range seen {
		for _, e := range n.entries {
			e.links++
		}
	}
}

func (n *node) losePower(r *rand.Rand, seen map[*node]bool) {
	if seen[n] {
		return
	}
	seen[n] = true
	if !n.dir {
		n.data = slices.Clone(n.stable)
		keep := r.IntN(4)
		for _, c := range n.changes {
			if keep == 0 || keep == 1 && r.IntN(2) == 0 {
				continue // lost
			}
			if keep == 2 && r.IntN(3) == 0 && len(c.data) > 0 {
				c.data = c.data[:r.IntN(len(c.data))] // torn
			}
			n.apply(c)
		}
		n.stable, n.changes = slices.Clone(n.data), nil
		return
	}
	entries := maps.Clone(n.stableEntries)
	// Most file systems keep the order of changes to a directory; some do not. None reorders changes to the same name.
	prefix, upTo := r.IntN(2) == 0, r.IntN(len(n.renames)+1)
	lost := map[string]bool{}
	for i, c := range n.renames {
		gone := prefix && i >= upTo || !prefix && r.IntN(2) == 0
		for name := range c {
			gone = gone || lost[name]
		}
		for name, to := range c {
			if gone {
				lost[name] = true
				continue
			}
			if to == nil {
				delete(entries, name)
			} else {
				entries[name] = to
			}
		}
	}
	n.entries, n.stableEntries, n.renames = entries, maps.Clone(entries), nil
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		entries[name].losePower(r, seen)
	}
}

func (n *node) apply(c change) { n.data = c.applyTo(n.data) }

func (c change) applyTo(data []byte) []byte {
	if c.truncate {
		if int64(len(data)) > c.at {
			return data[:c.at]
		}
		return append(data, make([]byte, c.at-int64(len(data)))...)
	}
	if gap := c.at - int64(len(data)); gap > 0 {
		data = append(data, make([]byte, gap)...)
	}
	copied := copy(data[c.at:], c.data)
	return append(data, c.data[copied:]...)
}

// mount is one process's view.
type mount struct {
	disk  *disk
	calls int
	// plan decides the outcome of each call, numbered from 1. If it is nil, all succeed.
	plan func(n int, call, name string) outcome
	log  []string // of calls, while trace is set
	// trace keeps a log.
	trace bool
	dead  bool
	// onSync is called, without locks, at the beginning of each Sync of a file.
	onSync func(name string)
}

// setPlan changes the plan of a mount that is in use.
func (m *mount) setPlan(plan func(n int, call, name string) outcome) {
	m.disk.mu.Lock()
	defer m.disk.mu.Unlock()
	m.plan = plan
}

// outcome is the fault injected into a call.
type outcome struct {
	err     error // the call fails with it, having done nothing
	partial bool  // a write is cut short: with err after half of it, without err as a short write
	dies    bool  // the process dies: before the call has done anything
	after   bool  // with dies: after the call has done everything
}

var errDead = errors.New("the process is dead")

// kill simulates the death of the process: its later calls have no effect.
func (m *mount) kill() {
	m.disk.mu.Lock()
	defer m.disk.mu.Unlock()
	m.die()
}

func (m *mount) die() {
	m.dead = true
	for name, holder := range m.disk.locks {
		if holder == m {
			delete(m.disk.locks, name)
		}
	}
}

// call performs one call under the disk's lock.
func (m *mount) call(op, name string, do func(o outcome) error) error {
	m.disk.mu.Lock()
	defer m.disk.mu.Unlock()
	if m.dead {
		return errDead
	}
	m.calls++
	if m.trace {
		m.log = append(m.log, fmt.Sprintf("%4d %s %s", m.calls, op, name))
	}
	var o outcome
	if m.plan != nil {
		o = m.plan(m.calls, op, name)
	}
	if o.dies && !o.after && !o.partial {
		m.die()
		return errDead
	}
	if o.err != nil && !(o.partial && op == "write") {
		return &fs.PathError{Op: op, Path: name, Err: o.err}
	}
	if op != "write" {
		o.partial = false
	}
	err := do(o)
	if o.dies {
		m.die()
		return errDead
	}
	if err != nil {
		return &fs.PathError{Op: op, Path: name, Err: err}
	}
	return nil
}

// diskPath converts an absolute path to slashes and removes the Windows volume name.
func diskPath(name string) string { return filepath.ToSlash(name[len(filepath.VolumeName(name)):]) }

func (m *mount) Open(name string) (filesystem.Root, error) {
	name = diskPath(name)
	err := m.call("opendir", name, func(outcome) error {
		n := m.disk.makeDir(m.disk.root, name)
		for d := m.disk.root; d != nil && d != n; { // sync the directories that lead to it
			d.stableEntries, d.renames = maps.Clone(d.entries), nil
			d = d.childOnPathTo(n)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	n, err := m.disk.find(name, true)
	if err != nil {
		return nil, err
	}
	return &memRoot{mount: m, node: n, path: name}, nil
}

// makeDir makes a directory and those above it.
func (d *disk) makeDir(n *node, name string) *node {
	for _, part := range strings.Split(strings.Trim(path.Clean(name), "/"), "/") {
		if part == "." {
			continue
		}
		next := n.entries[part]
		if next == nil {
			next = d.newNode(true)
			n.set(entryChange{part: next})
		}
		n = next
	}
	return n
}

// childOnPathTo is the entry that leads to another node, or nil.
func (n *node) childOnPathTo(to *node) *node {
	for _, e := range n.entries {
		if e == to || e.dir && e.childOnPathTo(to) != nil {
			return e
		}
	}
	return nil
}

func (m *mount) Stat(name string) (info filesystem.Info, err error) {
	name = diskPath(name)
	err = m.call("stat", name, func(outcome) error {
		n, err := m.disk.find(name, true)
		if err == nil {
			info = m.disk.info(n)
		}
		return err
	})
	return info, err
}

func (m *mount) IsNFS(string) bool { return m.disk.nfs }

func (m *mount) BootID(string) string { return fmt.Sprint("boot ", m.disk.powerCuts) }

func (m *mount) SameBoot(path, boot string) bool { return boot == m.BootID(path) }

func (d *disk) info(n *node) filesystem.Info {
	i := filesystem.Info{Size: int64(len(n.data)), ID: filesystem.FileID{Device: d.device, Inode: n.inode}, ModTime: n.time, Mode: 0o640}
	switch {
	case n.dir:
		i.Mode |= fs.ModeDir
	case n.link != "":
		i.Mode |= fs.ModeSymlink
	}
	return i
}

func (m *mount) Lock(name string) (filesystem.Lock, error) {
	name = diskPath(name)
	var out filesystem.Lock
	err := m.call("lock", name, func(outcome) error {
		if m.disk.locks[name] != nil {
			return filesystem.ErrLocked
		}
		parent, err := m.disk.find(path.Dir(name), true)
		if err != nil {
			return err
		}
		if parent.entries[path.Base(name)] == nil {
			parent.set(entryChange{path.Base(name): m.disk.newNode(false)})
		}
		m.disk.locks[name] = m
		out = closer(func() {
			m.disk.mu.Lock()
			defer m.disk.mu.Unlock()
			if m.disk.locks[name] == m {
				delete(m.disk.locks, name)
			}
		})
		return nil
	})
	return out, err
}

type closer func()

func (closer) Check() error { return nil }

func (c closer) Close() error { c(); return nil }

// clone is a second disk with the same content, all of it synced.
func (d *disk) clone() *disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	c := newDisk()
	c.inodes, c.freeBytes, c.now, c.powerCuts, c.device = d.inodes, d.freeBytes, d.now, d.powerCuts, d.device
	c.root = d.root.clone(map[*node]*node{})
	return c
}

func (n *node) clone(done map[*node]*node) *node {
	if c := done[n]; c != nil {
		return c
	}
	c := &node{inode: n.inode, dir: n.dir, link: n.link, data: slices.Clone(n.data), stable: slices.Clone(n.data), links: n.links, time: n.time}
	done[n] = c
	if n.dir {
		c.entries = map[string]*node{}
		for name, e := range n.entries {
			c.entries[name] = e.clone(done)
		}
		c.stableEntries = maps.Clone(c.entries)
	}
	return c
}

// file returns a file's node, for tests that act as another process.
func (d *disk) file(name string) *node {
	d.mu.Lock()
	defer d.mu.Unlock()
	n, err := d.find(name, false)
	if err != nil {
		panic(fmt.Sprint(name, ": ", err))
	}
	return n
}
