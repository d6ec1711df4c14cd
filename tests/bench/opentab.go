package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
)

// openTab makes the requests of a browser that shows the live status page. pageURL includes the token. closeTab returns the
// errors of all requests.
func openTab(ctx context.Context, pageURL *url.URL) (closeTab func() error) {
	ctx, cancel := context.WithCancel(ctx)
	since := "since=" + time.Now().Add(-15*time.Minute).UTC().Format(time.RFC3339)
	requests := []struct {
		path  string
		polls bool
	}{
		{"view", false}, {"live", false}, {"jobs", false}, {"endings?" + since, false},
		{"tasks", true}, {"summary?live&" + since, true}, {"runs?live&" + since, true},
	}
	errs := make([]error, len(requests))
	var running sync.WaitGroup
	for i, r := range requests {
		running.Go(func() {
			err := readFromPage(ctx, pageURL, r.path)
			for err == nil && r.polls && backoff.Wait(ctx, 3*time.Second) {
				err = readFromPage(ctx, pageURL, r.path)
			}
			if ctx.Err() == nil {
				errs[i] = err
			}
		})
	}
	return func() error {
		cancel()
		running.Wait()
		return errors.Join(errs...)
	}
}

func readFromPage(ctx context.Context, pageURL *url.URL, path string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+pageURL.Host+"/"+path, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+pageURL.Query().Get("token"))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("get /%s: %s", path, response.Status)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}
