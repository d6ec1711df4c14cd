package main

import (
	"bytes"
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/tests/lib/delay"
)

const (
	partRoundTrip = 50 * time.Millisecond
	partMegabytes = 2 // small, because these parts share one machine's processors and a cluster's do not
)

// distantParts compares questions to three distant pages with the same questions to one of them.
func distantParts(ctx context.Context, b *Bench) (results []Result, err error) {
	logbraid, err := b.command(ctx, "logbraid")
	if err != nil {
		return nil, err
	}
	var dirs, urls []string
	for i := range 3 {
		dir := filepath.Join(b.Dir, fmt.Sprint("part-", i))
		defer os.RemoveAll(dir)
		if err := demoLog(ctx, dir, partMegabytes); err != nil {
			return nil, err
		}
		printed, stop, err := serveLog(ctx, logbraid, dir)
		if err != nil {
			return nil, err
		}
		defer stop()
		page, err := url.Parse(printed)
		if err != nil {
			return nil, err
		}
		proxy, err := delay.Listen(page.Host, partRoundTrip)
		if err != nil {
			return nil, err
		}
		defer proxy.Close()
		page.Host = proxy.Addr().String()
		dirs = append(dirs, dir)
		urls = append(urls, page.String())
	}
	for _, q := range []struct {
		command string
		limit   float64
	}{{"errors", 1.3}, {"logs --grep refused", noLimit}, {"query count --level warn --by market", noLimit}} {
		ask := func(sources []string) []string {
			return slices.Concat([]string{logbraid}, strings.Fields(q.command), sources)
		}
		costs, err := b.runInterleaved(ctx, "", ask(urls), ask(urls[:1]), ask(dirs))
		if err != nil {
			return nil, err
		}
		three, one, local := &costs[0], &costs[1], &costs[2]
		if len(local.output) == 0 || !bytes.Equal(local.output, three.output) {
			return nil, fmt.Errorf("%s: the directories give\n%.500s\nand the URLs\n%.500s", q.command, local.output, three.output)
		}
		results = append(results, compareCosts("`"+q.command+"` over three parts: wall time", three.wallPair("one part", one), q.limit))
	}
	return results, nil
}
