// Command duckdb runs one SQL statement and prints the result as CSV. It is the peer of "collector query" in the bench, and
// runs the recipes in the docs. It needs cgo, so it is a module of its own.
//
//	duckdb -csv -c "SELECT count(*) FROM read_ndjson('logs/app.jsonl')"
package main

import (
	"database/sql"
	"encoding/csv"
	"errors"
	"flag"
	"fmt"
	"os"

	_ "github.com/duckdb/duckdb-go/v2"
)

func main() {
	flag.Bool("csv", true, "accepted as DuckDB's own shell does; the output is always CSV")
	statement := flag.String("c", "SELECT version()", "the statement")
	flag.Parse()
	if err := run(*statement); err != nil {
		fmt.Fprintln(os.Stderr, "duckdb:", err)
		os.Exit(1)
	}
}

func run(statement string) error {
	db, err := sql.Open("duckdb", "?autoinstall_known_extensions=false") // it must not download anything
	if err != nil {
		return err
	}
	defer db.Close()
	rows, err := db.Query(statement)
	if err != nil {
		return err
	}
	defer rows.Close()
	header, err := rows.Columns()
	table := [][]string{header}
	for err == nil && rows.Next() {
		values, into, row := make([]any, len(header)), make([]any, len(header)), make([]string, len(header))
		for i := range values {
			into[i] = &values[i]
		}
		err = rows.Scan(into...)
		for i, v := range values {
			if v != nil {
				row[i] = fmt.Sprint(v)
			}
		}
		table = append(table, row)
	}
	return errors.Join(err, rows.Err(), csv.NewWriter(os.Stdout).WriteAll(table))
}
