package programs

import (
	"testing"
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
