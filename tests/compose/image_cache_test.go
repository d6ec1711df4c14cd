//go:build integration && linux

package compose

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// label marks the stub images, and by inheritance all that is built from them.
const label = "logbraid.test"

// imageLock keeps other test processes from the stub images, which have the same names for all.
var imageLock *os.File

// claimImages lets a test build images. Their layers stay until releaseImages, so that later tests find them in Docker's build
// cache. The tags that the guide makes do not, since they would hide a missing step.
func claimImages(t *testing.T) {
	t.Helper()
	if imageLock == nil {
		f, err := os.OpenFile(filepath.Join(os.TempDir(), "logbraid-compose-test.lock"), os.O_CREATE|os.O_RDWR, 0o600)
		testutil.Must(t, err)
		testutil.Must(t, syscall.Flock(int(f.Fd()), syscall.LOCK_EX))
		imageLock = f
		testutil.Must(t, removeImages()) // those of a killed test
	}
	t.Cleanup(func() {
		tags, err := listImages("--filter=label="+label, "--filter=reference=logbraid/*")
		testutil.Must(t, err)
		for _, tag := range tags {
			docker(t, "rmi", "--force", "--no-prune", tag)
		}
	})
}

func releaseImages() error {
	if imageLock == nil {
		return nil
	}
	defer imageLock.Close()
	return removeImages()
}

// removeImages removes the images with the label, and those of the projects, which lack it if a real base image was there.
func removeImages() error {
	_, containersErr := execute("", nil, nil, "docker", "container", "prune", "--force", "--filter=label="+label)
	_, imagesErr := execute("", nil, nil, "docker", "image", "prune", "--all", "--force", "--filter=label="+label)
	tags, err := listImages("--filter=reference=lbtest" + strings.Repeat("[0-9a-f]", 8) + "*")
	for _, tag := range tags {
		_, _ = execute("", nil, nil, "docker", "rmi", tag) // a killed test's container may still use it
	}
	return errors.Join(containersErr, imagesErr, err)
}

func listImages(filters ...string) (tags []string, err error) {
	out, err := execute("", nil, nil, append([]string{"docker", "images", "--format={{.Repository}}:{{.Tag}}"}, filters...)...)
	return strings.Fields(out), err
}
