package master

import (
	"context"
	"math"
	"strings"

	"github.com/logbraid/logbraid/internal/query/aggregate"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/ui/keytable"
)

// bestTrialsFlags make "logbraid table trial" print what bestTrials returns.
const bestTrialsFlags = " --job last --sort profit --limit 5 --columns fast,slow,stop,profit"

// bestTrials returns a table of the best trials of the last job in dir, without the final newline.
func bestTrials(dir string) (string, error) {
	log, err := reader.Open(dir)
	if err != nil {
		return "", err
	}
	spec := aggregate.TableSpec{Key: []string{"trial"}, Sort: "profit", Limit: 5, Columns: []string{"fast,slow,stop,profit"}}
	spec.MaxGroups = math.MaxInt // the user has chosen the number of trials
	r, err := aggregate.RunTable(context.Background(), log, reader.Request{Job: "last"}, spec)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	t, _ := keytable.ForText(r, spec, 0)
	err = t.WriteText(&text)
	return strings.TrimSuffix(text.String(), "\n"), err
}
