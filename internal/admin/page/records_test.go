package page

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

func TestRecordsRoutePaginatesByBookmark(t *testing.T) {
	address := serveHistory(t) + "records?limit=2&column=gain&"
	check := func(query, want string) []displayRecord {
		t.Helper()
		page := getJSON[recordPage](t, address+query)
		got := ""
		for _, r := range page.Records {
			got += r.Cells[0].Text + " "
		}
		if got += fmt.Sprint(page.More); got != want {
			t.Fatalf("%s: %s, want %s", query, got, want)
		}
		return page.Records
	}
	newest := check("", "688 689 true")
	earlier := check("from="+newest[0].Bookmark, "686 687 true")
	check("forward&from="+earlier[0].Bookmark, "687 688 true")
	check("forward&from="+newest[0].Bookmark, "689 false")
	check("forward", "-10 -9 true")
	check("level=error", "590 false")
	related := check("where=gain=0&related=logger", "688 689 true")
	check("where=gain=0&related=logger&from="+related[0].Bookmark, "686 687 true")
	check("where=gain=590&related=logger&from="+related[0].Bookmark, "590 false")
	if a := get(t, address+"from=last", nil); a.StatusCode != http.StatusBadRequest {
		t.Error(a.Status)
	}
}

// The order applies to all groups, not to the 50 that are sent.
func TestQuerySortsBothWays(t *testing.T) {
	address := serveHistory(t) + "query?by=id&func=" + url.QueryEscape("count min(gain)")
	for query, want := range map[string]string{
		"&sort=min(gain)":         "689 2 true [the largest 50 of 699 groups]",
		"&sort=min(gain)&reverse": "-10 2 false [the smallest 50 of 699 groups]",
		"&sort=id":                "-10 0 false [the first 50 of 699 groups]",
		"&sort=id&reverse=1":      "689 0 true [the last 50 of 699 groups]",
	} {
		q := getJSON[queryResult](t, address+query)
		if got := fmt.Sprint(q.Rows[0][2].Text, " ", q.SortColumn, q.Descending, q.Notes); got != want {
			t.Errorf("%s: %s", query, got)
		}
	}
}

func TestProgressEventsPrecedeResult(t *testing.T) {
	seen := make(chan struct{})
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		withProgress(w, func(progress func(done, total int64)) (any, error) {
			progress(3, 8)
			select {
			case <-seen:
			case <-r.Context().Done():
			}
			return nil, errors.New("disk error")
		})
	}))
	defer s.Close()
	var e progressEvent
	for events, waiting := bufio.NewScanner(get(t, s.URL, nil).Body), true; events.Scan(); {
		if json.Unmarshal([]byte(strings.TrimPrefix(events.Text(), "data: ")), &e) == nil && e.Percent == 37 && waiting {
			waiting = false
			close(seen)
		}
	}
	if e.Error != "disk error" {
		t.Errorf("%+v", e)
	}
}
