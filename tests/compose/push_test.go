//go:build integration && linux

package compose

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const exampleRegistry = "registry.example.com"

// testPush runs the guide's build and push against a registry on loopback, which must then have each image of the Kubernetes manifests.
func testPush(t *testing.T, buildContext string) {
	needs.Program(t, "docker-registry")
	address := fmt.Sprint("127.0.0.1:", freeport.Get(t))
	dir := t.TempDir()
	config := fmt.Sprintf("{version: 0.1, storage: {filesystem: {rootdirectory: %q}}, http: {addr: %q}}", dir, address)
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "config.yml"), []byte(config), 0o644))
	harness.Start(t, harness.Command{Args: []string{"docker-registry", "serve", "config.yml"}, Dir: dir})
	has := func(path string) bool {
		answer, err := http.Get("http://" + address + "/v2/" + path)
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		return answer.StatusCode == http.StatusOK
	}
	harness.Until(t, "the registry", func() bool { return has("") })
	script := strings.ReplaceAll(pushImages(t), exampleRegistry, address)
	if _, err := execute(buildContext, []string{oldBuilder}, nil, "sh", "-ec", script); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"kustomization.yaml", "worker/kustomization.yaml"} {
		text, err := os.ReadFile("../../deploy/kubernetes/" + name)
		images := regexp.MustCompile(`newName: `+exampleRegistry+`/(\S+), newTag: "(\w+)"`).FindAllStringSubmatch(string(text), -1)
		if len(images) == 0 {
			t.Errorf("%s names no image (%v)", name, err)
		}
		for _, m := range images {
			if !has(m[1] + "/manifests/" + m[2]) {
				t.Errorf("%s needs %s:%s, which the guide does not push", name, m[1], m[2])
			}
		}
	}
}
