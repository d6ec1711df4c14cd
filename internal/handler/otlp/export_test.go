package otlp

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/handler/export"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const signInPage = "<!DOCTYPE html><html><body>Sign in</body></html>"

func redirect(status int, to string) reply { return reply{status, http.Header{"Location": {to}}, ""} }

func partialSuccess(rejected uint64, message string) reply {
	var m request
	at := m.beginMessage(1)
	m.putVarint(1, rejected)
	m.putBytes(2, []byte(message))
	m.endMessage(at)
	return reply{200, http.Header{"Content-Type": {protobufContentType}}, string(m.buf)}
}

// Whatever the symptom of a misconfiguration, no record counts as sent or skipped, and all arrive once it is fixed.
func TestCursorDoesNotAdvanceWhileAllRequestsFail(t *testing.T) {
	for name, wrong := range map[string]reply{
		"301": redirect(301, "/login"), "302": redirect(302, "/login"), "303": redirect(303, "/login"), "307 to a page": redirect(307, "/login"),
		"307 to a host": redirect(307, "http://other.test/"), "308 to a port": redirect(308, "http://receiver.test:81/"), "loop": redirect(307, "/v1/logs"),
		"page": {200, nil, signInPage}, "400": {status: 400}, "401": {401, nil, "wrong key s3cret"}, "404": {status: 404},
		"413": {status: 413}, "422": {status: 422}, "500": {status: 500}, "503": {status: 503}, "down": down,
		"partial success of none": partialSuccess(100, "key s3cret may not write to this index"),
	} {
		t.Run(name, func(t *testing.T) {
			withRig(t, func(r *rig) {
				r.respondWith(func(c call) reply {
					if c.URL.Host != "receiver.test" {
						t.Errorf("%v went to %s", c.Header, c.URL)
					}
					if c.URL.Path == "/login" {
						return reply{200, nil, signInPage}
					}
					return wrong
				})
				r.write(100, "row")
				advanceTime(time.Minute)
				began := time.Now()
				r.stop()
				if s := r.Stats(); s.Records+s.Refused > 0 || s.Errors == 0 || s.Unsent != 100 || s.Failure == "" || time.Since(began) > 2*export.CloseIdleTimeout {
					t.Errorf("%+v after %v", s, time.Since(began))
				}
				r.wantLogged("OTLP export failed; retrying")
				r.wantLogged("unsent=100 ")
				r.respondAlways(reply{})
				r.start()
				r.wantStored(0, 1)
			})
		})
	}
}

func TestSameServerRedirectIsFollowed(t *testing.T) {
	withRig(t, func(r *rig) {
		r.respondNext(redirect(308, "/new"))
		r.write(3, "row")
		advanceTime(time.Second)
		r.wantStored(0, 1)
	})
}

func TestOnlyBadRecordsAreSkipped(t *testing.T) {
	for _, status := range []int{400, 413, 422, 500} {
		for _, counts := range [][3]int{{0, 1, 0}, {500, 1, 500}, {9, 1, 0}, {0, 70, 3}} { // good, bad, good
			withRig(t, func(r *rig) {
				r.respondWith(func(c call) reply {
					if bytes.Contains(c.body, []byte("poison")) {
						return reply{status, nil, "no"}
					}
					return reply{}
				})
				r.write(counts[0], "row")
				r.write(counts[1], "poison")
				r.write(counts[2], "row")
				r.stop()
				if s := r.Stats(); int(s.Refused) != counts[1] || int(s.Records) != counts[0]+counts[2] || s.Unsent > 0 {
					t.Errorf("%d, %v: %+v", status, counts, s)
				}
				r.start() // the log was closed, so the report waits until now
				r.wantLogged(fmt.Sprintf("log: another system refused records [count %d why %d", counts[1], status))
				r.wantStored(counts[1], min(1, counts[0]+counts[2]))
			})
		}
	}
}

func TestFlakyReceiverLosesNothing(t *testing.T) {
	withRig(t, func(r *rig) {
		random := rand.New(rand.NewPCG(1, 2))
		for range 100 {
			r.respondWith(func(c call) reply {
				if len(c.body) == 0 { // the timing of probes depends on jitter, so they must not consume random numbers
					return reply{}
				}
				return reply{status: 500 * random.IntN(2)}
			})
			r.write(3, "row")
			for r.Stats().Records+r.Stats().Refused < r.seq {
				advanceTime(time.Second)
			}
		}
		for n := range 4 {
			r.respondNext(slices.Repeat([]reply{{status: 400}}, n+1)...)
			r.write(1, "row")
			advanceTime(time.Minute)
		}
		r.wantStored(0, 1)
	})
}

func TestRequestsShrinkAfterHTTP413(t *testing.T) {
	withRig(t, func(r *rig) {
		r.respondWith(func(c call) reply { return reply{status: 413 * min(1, len(c.body)/100_000)} })
		r.write(500, strings.Repeat("x", 1000))
		advanceTime(time.Second)
		initialErrors := r.Stats().Errors
		r.write(500, strings.Repeat("x", 1000))
		advanceTime(time.Second)
		if r.wantStored(0, 1); initialErrors == 0 || r.Stats().Errors != initialErrors {
			t.Errorf("%d requests were too large, then %d", initialErrors, r.Stats().Errors)
		}
	})
}

func TestRequestsShrinkWhenReceiverDisconnects(t *testing.T) {
	withRig(t, func(r *rig) {
		r.respondWith(func(c call) reply { return reply{status: down.status * min(1, len(c.body)/100_000)} })
		r.write(300, strings.Repeat("x", 1000))
		advanceTime(time.Minute)
		r.wantStored(0, 1)
	})
}

func TestCloseWaitsWhileExportProgresses(t *testing.T) {
	withRig(t, func(r *rig) {
		var free time.Time
		r.respondWith(func(c call) reply {
			if c.at.Before(free) {
				return reply{status: 429}
			}
			free = c.at.Add(3 * time.Second)
			return reply{}
		})
		r.write(40, strings.Repeat("x", 200_000))
		began := time.Now()
		r.stop()
		if r.wantStored(0, 1); time.Since(began) <= export.CloseIdleTimeout {
			t.Error("the rate limit was too weak to show anything")
		}
		r.start()
	})
}

func TestResendsAreBounded(t *testing.T) {
	for every, maxCopies := range map[int]int{45: 2, 5: 4} {
		withRig(t, func(r *rig) {
			for second := 1; second <= 130; second++ {
				if second%every == 0 {
					r.respondNext(down)
				}
				r.write(1, "row")
				advanceTime(time.Second)
			}
			r.wantStored(0, maxCopies)
		})
	}
}

// Recently accepted records are resent after a crash of either side, but not once the receiver has had time to store them,
// nor after a clean shutdown.
func TestResendAfterACrash(t *testing.T) {
	withRig(t, func(r *rig) {
		r.write(2, "row")
		advanceTime(time.Second)
		r.respondNext(reply{status: 502}) // while there is nothing to send
		advanceTime(3 * time.Second)
		r.wantStored(0, 2)
		r.kill()
		r.start()
		r.wantStored(0, 3)
		advanceTime(time.Minute)
		r.kill()
		r.start()
		r.write(1, "row")
		r.stop()
		r.wantStored(0, 3)
		r.respondNext()
		if r.start(); len(r.respondNext()) > 0 {
			t.Error("sends again after an orderly end")
		}
	})
}

func TestIdleProbesAreBounded(t *testing.T) {
	withRig(t, func(r *rig) {
		r.respondNext(reply{}, reply{status: 422}, reply{status: 422}, reply{status: 422})
		r.write(1, "row")
		advanceTime(5 * time.Minute)
		if calls, s := len(r.respondNext()), r.Stats(); calls != 4 || s.Errors > 0 || s.Lag > time.Second {
			t.Errorf("%d requests, %+v", calls, s)
		}
	})
}

func TestRetryAfterAndJitter(t *testing.T) {
	withRig(t, func(r *rig) {
		date := time.Now().Add(2 * time.Minute).UTC().Format(http.TimeFormat)
		after := func(value string) reply { return reply{503, http.Header{"Retry-After": {value}}, ""} }
		r.respondNext(after(date), after("90"), after("99999999999999999999"))
		r.write(1, "row")
		advanceTime(14 * time.Minute)
		calls := r.respondAlways(down)
		for i, want := range []time.Duration{119500 * time.Millisecond, 90 * time.Second, 10 * time.Minute} {
			if got := calls[i+1].at.Sub(calls[i].at); got < want || got > want+time.Second {
				t.Errorf("waited %v, want %v", got, want)
			}
		}
		r.write(1, "row")
		advanceTime(10 * time.Minute)
		calls = r.respondNext()
		c := calls[len(calls)-3:]
		if a, b := c[1].at.Sub(c[0].at), c[2].at.Sub(c[1].at); a == b || min(a, b) < 30*time.Second || max(a, b) > time.Minute {
			t.Errorf("waited %v and %v", a, b)
		}
	})
}

func TestPartialSuccessCountsRejectedRecords(t *testing.T) {
	withRig(t, func(r *rig) {
		r.respondNext(partialSuccess(1, "too old"), partialSuccess(0, "deprecated path"), partialSuccess(99, ""))
		for range 3 {
			r.write(2, "row")
			advanceTime(time.Second)
		}
		r.wantLogged("log: another system refused records [count 1 why too old]")
		r.wantLogged(`warning="deprecated path"`)
		if s := r.Stats(); s.Records != 3 || s.Refused != 3 {
			t.Errorf("%+v", s)
		}
	})
}

func TestLongPartialSuccessCountsRejectedRecords(t *testing.T) {
	withRig(t, func(r *rig) {
		r.respondNext(partialSuccess(1, strings.Repeat("x", 4<<20-100)))
		r.write(2, "row")
		advanceTime(time.Second)
		if s := r.Stats(); s.Records != 1 || s.Refused != 1 {
			t.Errorf("got %+v, want one record sent and one refused", s)
		}
	})
}

// The state file has the original, unversioned format. Its cursor is past the end of the log, which a power loss has
// truncated. The old records were sent; those written after the restart are new and must be sent.
func TestLegacyCursorPastEndSendsNewRecords(t *testing.T) {
	withRig(t, func(r *rig) {
		r.stop()
		r.write(2, "sent")
		r.writeFile("state", fmt.Appendf(nil, "%-79s\n", `{"generation":1,"offset":500}`))
		r.start()
		r.write(5, "row")
		advanceTime(time.Second)
		r.wantStored(2, 1)
	})
}

// A kill and an outage both rewind the cursor, here into files that retention has deleted since the receiver accepted their records.
func TestDeletedFilesThatWereSentAreNotReported(t *testing.T) {
	for name, rewind := range map[string]func(r *rig){
		"kill": func(r *rig) {
			r.kill()
			r.start()
		},
		"outage": func(r *rig) { r.respondNext(down) },
	} {
		t.Run(name, func(t *testing.T) {
			withRig(t, func(r *rig) {
				for range 3 {
					testutil.Must(t, os.RemoveAll(filepath.Join(r.dir, "app.jsonl")))
					r.cursor.Generation++
					r.text = nil
					r.write(1, "row")
					advanceTime(time.Second)
				}
				rewind(r)
				r.write(1, "row")
				advanceTime(5 * time.Second)
				r.wantStored(0, 2)
				if s := r.Stats(); s.MissedFiles > 0 {
					t.Errorf("got %d missed files, want none", s.MissedFiles)
				}
			})
		})
	}
}

// Each save syncs the disk, so a steady log must not cause one for each record.
func TestStateIsSavedRarelyAndAfterTheLastRecord(t *testing.T) {
	withRig(t, func(r *rig) {
		const seconds = 20
		states := map[string]bool{}
		for range 2 * seconds {
			r.write(1, "row")
			advanceTime(time.Second / 2)
			states[testutil.ReadFile(t, r.statePath())] = true
		}
		if want := 1 + seconds/5; len(states) > want {
			t.Errorf("got %d saves in %d seconds, want at most %d", len(states), seconds, want)
		}
		r.write(1, "row")
		advanceTime(1500 * time.Millisecond)
		want := fmt.Sprintf(`"settled":{"generation":1,"offset":%d}`, r.cursor.Offset)
		if got := testutil.ReadFile(t, r.statePath()); !strings.Contains(got, want) {
			t.Errorf("got the state %s, want %s", got, want)
		}
	})
}

// The report of the second loss has to wait for a minute after the first.
func TestKillLosesNoReportOfDeletedFiles(t *testing.T) {
	withRig(t, func(r *rig) {
		for _, generation := range []uint64{1, 3, 6} {
			testutil.Must(t, os.RemoveAll(filepath.Join(r.dir, "app.jsonl")))
			r.cursor.Generation, r.text = generation, nil
			r.write(1, "row")
			advanceTime(time.Second)
		}
		r.kill()
		r.start()
		r.wantLogged("log: log files were deleted before another system had them [count 2]")
	})
}

// The receiver is down from the first start until after log files that it never received are deleted.
func TestDeletedFilesAreReported(t *testing.T) {
	withRig(t, func(r *rig) {
		r.respondAlways(down)
		r.write(1, "row")
		advanceTime(time.Second)
		r.kill()
		r.cursor.Generation, r.text = 3, nil
		r.write(1, "row")
		r.start()
		r.wantStored(1, 1)
		if r.wantLogged("log: log files were deleted before another system had them [count 2]"); r.Stats().MissedFiles != 2 {
			t.Errorf("%+v", r.Stats())
		}
	})
}
