//go:build integration && unix

package programs

import (
	"strings"
	"testing"
)

func TestLayoutReproducesPythonFormat(t *testing.T) {
	j := newScript(t)
	j.env = append(j.env, "TZ=Asia/Kolkata")
	j.script(unchangedPrelude + `
formats = {
    "usual": ("%(asctime)s - %(name)s - %(levelname)s - %(message)s", "{date}+{clock},{ms}+-+{logger}+-+{levelname}+-+{msg}"),
    "padded": ("%(levelname)-8s|%(name)-7s|%(message)s", "{levelname:8}|{logger:7}|{msg}"),
}
setup(level="DEBUG", handlers=["json://logs/app.jsonl"] + [
    f"file://logs/{name}.log?tz=local&logger=!logbraid&layout={layout}" for name, (_, layout) in formats.items()])
files = {name: open(name + ".want", "w", encoding="utf-8", newline="\n") for name in formats}
for name in "", "etl.load.rows", "größe", "two words":
    logger = logging.getLogger(name)
    for level in 10, 20, 30, 40, 50:
        for message in "done", "", "  indented ", "ERROR: no disk", "level=info msg=a", '{"a": "C:\\tmp"}', "100% 完了":
            record = logger.makeRecord(logger.name, level, "main.py", 1, message, (), None)
            # Away from the edge of a millisecond, where the two floats can round differently.
            record.created = int(record.created) + (int(record.msecs) + 0.75) / 1000
            logger.handle(record)
            for each, (text, _) in formats.items():
                print(logging.Formatter(text).format(record), file=files[each], flush=True)
`)
	for _, name := range []string{"usual", "padded"} {
		want := j.read(name + ".want")
		j.equal("lines", strings.Count(want, "\n"), 4*5*7)
		j.equal(name, j.read("logs/"+name+".log"), want)
	}
}
