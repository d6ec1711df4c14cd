package collector

import (
	"maps"
	"reflect"
	"testing"
	"testing/synctest"
	"time"
)

func TestDelaysHistogram(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ago := func(d time.Duration, n int) []delaySample { return []delaySample{{time.Now().Add(-d), n}} }
		var d Delays
		d.add(ago(-time.Hour, 1)) // a clock that is ahead
		d.add(ago(time.Millisecond, 98))
		d.add(ago(time.Second+1, 1))
		d.add(ago(48*time.Hour, 1))
		got := map[time.Duration]uint64{}
		for i, n := range d.Records {
			if n > 0 {
				got[DelaySteps[i]] = n
			}
		}
		want := map[time.Duration]uint64{DelaySteps[0]: 1, time.Millisecond: 98, 2 * time.Second: 1, 24 * time.Hour: 1}
		if !maps.Equal(got, want) || int(d.Seconds) != 48*3600+1 {
			t.Errorf("got %v and a sum of %v s, want %v and a sum of 48h1s", got, d.Seconds, want)
		}
	})
}

func TestTotalsAddAndSubCoverEveryField(t *testing.T) {
	times := func(n uint64) (totals Totals) {
		v := reflect.ValueOf(&totals).Elem()
		for i := range v.NumField() {
			v.Field(i).SetUint(n * uint64(i+1))
		}
		return totals
	}
	if sum, rest, none := times(5).Add(times(2)), times(5).Sub(times(2)), times(2).Sub(times(5)); sum != times(7) || rest != times(3) || none != times(0) {
		t.Errorf("5+2 = %+v, want %+v\n5-2 = %+v, want %+v\n2-5 = %+v, want %+v",
			sum, times(7), rest, times(3), none, times(0))
	}
}
