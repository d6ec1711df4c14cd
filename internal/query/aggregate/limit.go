package aggregate

import (
	"encoding/json"
	"slices"
	"strconv"

	"github.com/logbraid/logbraid/internal/base/problem"
)

// checkRowLimits validates the flags that bound the rows of a query or a table.
func checkRowLimits(limit int, per string, maxGroups int) (problems problem.List) {
	if limit < 0 {
		problems.Add("--limit", strconv.Itoa(limit), "must not be negative", "10")
	}
	if per != "" && limit == 0 {
		problems.Add("--per", per, "needs --limit, the number of rows to keep for each value", "--limit 3")
	}
	if maxGroups < 0 {
		problems.Add("--max-groups", strconv.Itoa(maxGroups), "must not be negative", "1000000")
	}
	return problems
}

// keepFirst keeps the first limit rows for each value that per returns. A limit of 0 keeps all rows.
func keepFirst[Row any](rows []Row, limit int, per func(Row) json.RawMessage) []Row {
	if limit == 0 {
		return rows
	}
	seen := map[string]int{}
	kept := rows[:0]
	for _, row := range rows {
		value := string(per(row))
		seen[value]++
		if seen[value] <= limit {
			kept = append(kept, row)
		}
	}
	return slices.Clip(kept)
}
