//go:build unix

package logdir

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// addAt commits text at a virtual time, which also becomes the file's modification time.
func (s *fixture) addAt(now time.Time, name string, o FileOptions, text string) {
	s.t.Helper()
	s.now = now
	s.add(name, o, text)
	s.must(os.Chtimes(s.absPath(name), now, now))
}

// contents returns the uncompressed text of each file.
func (s *fixture) contents() map[string]string {
	files := map[string]string{}
	for _, name := range s.names() {
		in := testutil.Value(layout.Decompress(strings.NewReader(testutil.ReadFile(s.t, s.absPath(name)))))
		files[name] = string(testutil.Value(io.ReadAll(in)))
		in.Close()
	}
	return files
}

// A dailyModel is a log with one file for each local day that has lines.
type dailyModel struct {
	options FileOptions
	days    []loggedDay
}

type loggedDay struct {
	date, text string
	lastWrite  time.Time
}

func (m *dailyModel) add(now time.Time, text string) {
	date := now.Format(time.DateOnly)
	if len(m.days) == 0 || m.days[len(m.days)-1].date != date {
		m.days = append(m.days, loggedDay{date: date})
	}
	today := &m.days[len(m.days)-1]
	today.text += text
	today.lastWrite = now
}

func (m *dailyModel) files(now time.Time) map[string]string {
	o := m.options
	files := map[string]string{"app.log": ""}
	for i, day := range slices.Backward(m.days) {
		switch {
		case day.date == now.Format(time.DateOnly):
			files["app.log"] = day.text
		case o.KeepFiles > 0 && len(files) > o.KeepFiles, o.MaxAge > 0 && now.Sub(day.lastWrite) > o.MaxAge:
			return files
		default:
			files[fmt.Sprintf("app.log.%s_%07d%s", day.date, i+1, o.Compression)] = day.text
		}
	}
	return files
}

// nextMoment draws the next time at which something happens. Around a daylight-saving change it visits the first and the last
// second of each half hour, and otherwise leaps by hours or days.
func nextMoment(random *rand.Rand, now time.Time) time.Time {
	const margin, step = 26 * time.Hour, 30 * time.Minute
	changed, changes := now.ZoneBounds()
	if now.Sub(changed) < margin || changes.Sub(now) <= margin {
		if now.Second() == 59 {
			return now.Add(time.Second)
		}
		return now.Truncate(step).Add(step - time.Second)
	}
	leap := time.Duration(testutil.OneOf(random, 1, 5, 11, 17, 23, 24, 70)) * time.Hour
	return now.Add(min(leap, changes.Sub(now)-margin))
}

// The directory equals the model after every step. Santiago skips a midnight, Havana also repeats one, and Lord Howe shifts by
// half an hour.
func TestThreeYearsOfDailyFiles(t *testing.T) {
	long.Costly(t)
	for i, c := range []struct {
		name, zone   string
		options      FileOptions
		restartOneIn int
		loseJournal  bool
	}{
		{"restarts", "America/Havana", FileOptions{KeepFiles: 3}, 5, false},
		{"a job for each step", "America/Santiago", FileOptions{MaxAge: 100 * time.Hour}, 1, false},
		{"service", "Europe/Berlin", FileOptions{KeepFiles: 30, Compression: layout.Gzip}, 500, false},
		{"lost journals", "Australia/Lord_Howe", FileOptions{KeepFiles: 3}, 5, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			if i > 0 {
				long.Full(t)
			}
			t.Parallel()
			o := c.options
			o.RotateEvery = 24 * time.Hour
			o.Zone = testutil.Value(time.LoadLocation(c.zone))
			o.Dated = true
			s := newFixture(t, Options{Sync: SyncNever})
			model := dailyModel{options: o}
			random := rand.New(rand.NewPCG(uint64(i), 2))
			end := s.now.AddDate(3, 0, 0)
			for now := s.now.In(o.Zone); now.Before(end); now = nextMoment(random, now) {
				s.now = now
				write := random.IntN(3) > 0
				if random.IntN(c.restartOneIn) == 0 {
					s.must(s.Close())
					if c.loseJournal && write { // only a write adopts the active file
						s.must(os.Remove(s.absPath(journalName)))
					}
					s.open()
				}
				testutil.Value(s.OpenFile("app.log", o))
				if write {
					text := now.Format(time.RFC3339) + "\n"
					s.addAt(now, "app.log", o, text)
					model.add(now, text)
				}
				s.must(s.MaintainAll())
				if got, want := s.contents(), model.files(now); !maps.Equal(got, want) {
					t.Fatalf("at %v: got the files\n%q\nwant\n%q", now, got, want)
				}
			}
			s.expectEvents()
			t.Logf("%d days have lines", len(model.days))
		})
	}
}

func TestRotationFollowsTheLocalClock(t *testing.T) {
	for _, c := range []struct {
		zone, from string
		every      time.Duration
		want       string // the times of the next rotations
	}{
		{"UTC", "2027-10-30T23:10:00Z", 24 * time.Hour, "00:00+0000 00:00+0000"},
		{"Asia/Kathmandu", "2027-10-30T23:10:00Z", time.Hour, "05:00+0545 06:00+0545"},
		{"Europe/Berlin", "2027-10-30T23:10:00Z", time.Hour, "02:00+0200 02:00+0100 03:00+0100"},
		{"Europe/Berlin", "2027-10-31T00:10:00Z", 30 * time.Minute, "02:30+0200 02:00+0100 02:30+0100"},
		{"Europe/Berlin", "2027-10-30T21:10:00Z", 6 * time.Hour, "00:00+0200 06:00+0100"},
		{"Europe/Berlin", "2027-03-27T23:10:00Z", 2 * time.Hour, "03:00+0200 04:00+0200"},
	} {
		zone := testutil.Value(time.LoadLocation(c.zone))
		now := testutil.Value(time.Parse(time.RFC3339, c.from))
		f := File{opts: FileOptions{RotateEvery: c.every, Zone: zone}}
		f.committedState.To = 1
		var got []string
		for range strings.Fields(c.want) {
			f.committedState.StartedAt = now.Unix()
			for !f.rotationDueByAge(now) {
				now = now.Add(time.Minute)
			}
			got = append(got, now.In(zone).Format("15:04-0700"))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("every %v in %s from %s: got rotations at %v, want %s", c.every, c.zone, c.from, got, c.want)
		}
	}
}
