// Package memory reads a process's memory cgroup, and tunes the garbage collector of a process that collects.
package memory

import (
	"os"
	"path"
	"runtime"
	"strconv"
	"strings"
)

// A Cgroup is a process's place in the memory controller; see cgroups(7). The zero value has no files.
type Cgroup struct {
	mount string
	group string
	isV1  bool
}

// CgroupOf returns the cgroup of a process, given its ID or "self". It returns the zero value if that is unknown.
func CgroupOf(process string) Cgroup {
	if runtime.GOOS != "linux" {
		return Cgroup{}
	}
	groups, _ := os.ReadFile("/proc/" + process + "/cgroup")
	return ParseCgroup("/sys/fs/cgroup", string(groups))
}

// ParseCgroup returns a cgroup, given the mount point of all cgroups and the contents of /proc/PID/cgroup.
func ParseCgroup(mount, groups string) (c Cgroup) {
	for line := range strings.Lines(groups) {
		_, line, _ = strings.Cut(strings.TrimSuffix(line, "\n"), ":")
		controllers, name, _ := strings.Cut(line, ":")
		if strings.Contains(","+controllers+",", ",memory,") { // if cgroup v1 has the controller, v2 does not
			return Cgroup{mount: path.Join(mount, controllers), group: name, isV1: true}
		}
		if controllers == "" {
			c = Cgroup{mount: mount, group: name}
		}
	}
	return c
}

// Files returns the paths of a control file in the group and then in each ancestor, given its name in both versions.
// Not all need exist: a v2 group may lack the controller, and a container may see the host's name for its group,
// which is mounted as the root.
func (c Cgroup) Files(v1, v2 string) (paths []string) {
	if c.mount == "" {
		return nil
	}
	name := v2
	if c.isV1 {
		name = v1
	}
	for group := path.Join("/", c.group); ; group = path.Dir(group) {
		paths = append(paths, path.Join(c.mount, group, name))
		if group == "/" {
			return paths
		}
	}
}

// limit returns the lowest memory limit of the group and its ancestors in bytes, and whether there is one.
func (c Cgroup) limit() (bytes int64, ok bool) {
	const none = 1 << 62 // for no limit, v1 has a number near the largest, and v2 has "max"
	bytes = none
	for _, file := range c.Files("memory.limit_in_bytes", "memory.max") {
		text, _ := os.ReadFile(file)
		if n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil {
			bytes = min(bytes, n)
		}
	}
	return bytes, bytes < none
}
