// Warehouse copies a log into the SQLite database warehouse.db, each record once. docs/guides/consumers.md explains it.
// It is a module of its own, so that logbraid does not depend on SQLite.
// Build it with "go -C docs/examples/warehouse build".
//
//	warehouse          follows the directory ./logs
//	warehouse stream   reads the stream that the LOGBRAID_ variables name
//	warehouse group    shares that stream with other processes
package main

import (
	"context"
	"database/sql"
	"errors"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	_ "modernc.org/sqlite"

	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	batchSize = 2000
	batchWait = time.Second

	createTable = "CREATE TABLE IF NOT EXISTS records (run TEXT, seq INTEGER, json TEXT, UNIQUE (run, seq))"
	// A foreign record has no run. NULL keeps such records from counting as duplicates of each other.
	// INSERT OR IGNORE would also silently drop a row that violates NOT NULL or CHECK.
	insertRow = "INSERT INTO records VALUES (NULLIF(?, ''), NULLIF(?, 0), ?) ON CONFLICT (run, seq) DO NOTHING"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, strings.Join(os.Args[1:], " ")); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, source string) error {
	cfg, err := config(source)
	if err != nil {
		return err
	}
	db, err := sql.Open("sqlite", "warehouse.db?_pragma=busy_timeout(60000)")
	if err != nil {
		return err
	}
	defer db.Close()
	if _, err := db.Exec(createTable); err != nil {
		return err
	}

	cfg.Diagnostics = slog.Default()
	cfg.ManualCommit = true
	c, err := consumer.Start(ctx, cfg)
	if err != nil {
		return err
	}
	defer c.Close()
	store := func(batch []record.Record) error {
		if err := insert(db, batch); err != nil {
			return err // the batch is delivered again
		}
		if err := c.Commit(ctx); err != nil {
			log.Println(err) // the batch may be delivered again
		}
		return nil
	}
	for {
		rest, err := storeFullBatches(ctx, c, store)
		if err != nil || ctx.Err() != nil {
			return err
		}
		if err := store(rest); err != nil {
			return err
		}
	}
}

func config(source string) (consumer.Config, error) {
	if source == "" {
		return consumer.Config{Dir: "logs", Follow: true, Durable: "warehouse"}, nil
	}
	cfg, err := consumer.ConfigFromEnv(nil)
	cfg.Since = time.Unix(0, 0) // the first start reads all that the stream holds
	switch source {
	case "stream":
		cfg.Durable = "warehouse"
	case "group":
		cfg.Group = "warehouses"
	default:
		err = errors.New("usage: warehouse [stream|group]")
	}
	return cfg, err
}

// storeFullBatches stores batches of batchSize records, and returns the first that is not full after batchWait. It stays in
// the loop until then, because the next loop reopens the file, and decompresses it from its start.
func storeFullBatches(ctx context.Context, c *consumer.Consumer, store func([]record.Record) error) ([]record.Record, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var batch []record.Record
	var timer *time.Timer
	for rec, err := range c.Records(ctx) {
		if timer == nil {
			timer = time.AfterFunc(batchWait, cancel)
		}
		if gap, ok := errors.AsType[*consumer.Gap](err); ok {
			log.Println("gap:", gap)
			continue
		} else if err != nil {
			return nil, err
		}
		batch = append(batch, rec)
		if len(batch) < batchSize {
			continue
		}
		timer.Stop()
		timer = nil
		if err := store(batch); err != nil {
			return nil, err
		}
		batch = batch[:0]
	}
	return batch, nil
}

// insert stores a batch in one transaction, and skips the records that the table has already.
func insert(db *sql.DB, batch []record.Record) error {
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	for _, rec := range batch {
		if _, err := tx.Exec(insertRow, rec.Run, rec.Seq, string(rec.Line)); err != nil {
			return err
		}
	}
	return tx.Commit()
}
