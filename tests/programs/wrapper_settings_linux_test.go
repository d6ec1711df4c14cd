//go:build integration

package programs

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/natsserver"
)

func TestRelativePathsHoldAfterCd(t *testing.T) {
	j := newJob(t)
	j.write("sub/worker.sh", `cd sub && logbraid exec -- echo moved`)
	j.write("job.sh", `set -e
		echo "$LOGBRAID_NATS_URL" >url
		cp "$LOGBRAID_NATS_TOKEN_FILE" token
		export LOGBRAID_NATS_URL= LOGBRAID_NATS_URL_FILE= LOGBRAID_NATS_TOKEN_FILE=token
		logbraid run -q --nats-url-file url --buffer-dir buf -- sh sub/worker.sh
		LOGBRAID_NATS_URL_FILE='"url"' LOGBRAID_BUFFER_DIR=buf logbraid exec -- sh sub/worker.sh`)
	stdout, stderr := j.shell(`logbraid run -q -- sh job.sh; grep -c '"msg":"moved"' logs/app.jsonl; ls sub`)
	j.equal("records, and files in sub: "+stderr, stdout, "2\nworker.sh")
}

func TestURLFlagUnderWrapperGetsANotice(t *testing.T) {
	j := newJob(t, "OTHER="+natsserver.Start(t, nil).ClientURL())
	j.write("job.sh", `notices() { logbraid "$@" -- true 2>&1 | grep -c -e '--nats-url is not used'; }
		notices exec --nats-url "$OTHER"
		notices run --nats-url "$OTHER"
		notices run --quiet --nats-url "$OTHER"
		notices exec --nats-url "$LOGBRAID_NATS_URL"
		notices exec
		true`)
	stdout, stderr := j.shell(`logbraid run -q -- sh job.sh`)
	j.equal("notices: "+stderr, stdout, "1\n1\n0\n0\n0")
}
