package logdir

import (
	"testing"
	"time"
)

// TestRotateByTime: a new file begins with each hour, whether something is written then or not.
func TestRotateByTime(t *testing.T) {
	s := newStage(t, Options{})
	_, err := s.File("a.log", FileOptions{Every: time.Hour})
	s.must(err)
	s.write("r", 1, "a.log") // an hour has just begun
	s.now = s.now.Add(59 * time.Minute)
	s.write("r", 2, "a.log")
	s.now = s.now.Add(time.Minute)
	s.write("r", 3, "a.log")
	s.now = s.now.Add(time.Hour)
	s.must(s.Check())
	s.holds("a.log.000001", "r", 1, 2)
	s.holds("a.log.000002", "r", 3)
	s.holds("a.log", "r")
}
