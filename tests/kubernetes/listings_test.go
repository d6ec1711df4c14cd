package kubernetes

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// commandStubs print each call in place of reaching a cluster, and the input of "kubectl create" below it.
const commandStubs = `kubectl() { echo kubectl "$@"; [ "$1" != create ] || cat; }
helm() { echo helm "$@"; }
`

// The guide's kubectl and helm commands run in the repository's root, and name the files and objects that the manifests use.
func TestGuideCommands(t *testing.T) {
	needs.Program(t, "openssl")
	cmd := exec.Command("sh", "-ec", commandStubs+listing.Read(t, page).With("helm install").Text+listing.Read(t, page).With("kubectl rollout status").Text)
	cmd.Dir = "../.."
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	find := func(text, pattern string) (all []string) {
		t.Helper()
		for _, m := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(text, -1) {
			all = append(all, m[1])
		}
		if len(all) == 0 {
			t.Fatalf("nothing matches %s in:\n%s", pattern, text)
		}
		return all
	}
	called := func(pattern string) []string { t.Helper(); return find(string(out), pattern) }
	read := func(path string) string {
		return testutil.ReadFile(t, filepath.Join(cmd.Dir, path))
	}
	secret, keys := called(`^kubectl create secret generic (\S+) --from-env-file=/dev/stdin$`)[0], called(`^(\w+)=p[0-9a-f]{48}$`)
	values, roles := read(called(`--values (\S+)`)[0]), read(called(`--set-file configMap.merge.data.roles\\.conf=(\S+)`)[0])
	if !strings.Contains(values, "secretRef: {name: "+secret+"}") || !strings.Contains(values, "$include: roles.conf") {
		t.Errorf("the chart's values do not use the secret %s and roles.conf", secret)
	}
	wanted := find(roles, `^[^#\n]*password: \$(\w+)`) // the server does not start without them
	var pods []string
	for _, dir := range called(`^kubectl apply -k (\S+)$`) {
		set := load(t, filepath.Join(cmd.Dir, dir)).set
		pods = append(pods, set.Name+"-0")
		for _, v := range set.Spec.Template.Spec.Volumes {
			if v.Secret == nil {
				continue
			}
			if v.Secret.SecretName != secret {
				t.Errorf("%s mounts the secret %s, but the guide creates %s", dir, v.Secret.SecretName, secret)
			}
			for _, item := range v.Secret.Items {
				wanted = append(wanted, item.Key)
			}
		}
	}
	for _, key := range wanted {
		if !slices.Contains(keys, key) {
			t.Errorf("the guide's secret has %q, and lacks %s", keys, key)
		}
	}
	if pod := called(`^kubectl exec -it (\S+) -- logbraid `)[0]; pod != pods[0] {
		t.Errorf("the guide reads the log in %s, but the collector's pod is %s", pod, pods[0])
	}
}

func TestGuideAnalystHasTheSettingsOfCompose(t *testing.T) {
	var analyst corev1.Container
	testutil.Must(t, yaml.UnmarshalStrict([]byte(listing.Read(t, page).With("ANALYST_PASSWORD").Text), &analyst))
	_, compose, _ := strings.Cut(testutil.ReadFile(t, deploy+"compose/base.yml"), "\n  analyst:")
	for _, v := range analyst.Env {
		if !regexp.MustCompile(v.Name + `(_FILE)?: .*` + regexp.QuoteMeta(v.Value)).MatchString(compose) {
			t.Errorf("the analyst of base.yml does not have %s=%s", v.Name, v.Value)
		}
	}
}
