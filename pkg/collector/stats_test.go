package collector

import (
	"reflect"
	"testing"
	"testing/synctest"
	"time"
)

func TestDelaysHistogram(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ago := func(d time.Duration, n int) []delaySample { return []delaySample{{time.Now().Add(-d), n}} }
		var d Delays
		if d.Within(1) != 0 {
			t.Errorf("with no records: got %v, want Within(1) to be 0", d)
		}
		d.add(ago(-time.Hour, 1)) // a clock that is ahead
		d.add(ago(time.Millisecond, 98))
		d.add(ago(time.Second+1, 1))
		if half, most, all := d.Within(0.5), d.Within(0.99), d.Within(1); half != time.Millisecond || most != time.Millisecond || all != 2*time.Second {
			t.Errorf("half within %v, 99 %% within %v, all within %v; want 1ms, 1ms and 2s", half, most, all)
		}
		before := d
		d.add(ago(48*time.Hour, 1))
		if newest := d.Since(before); newest.Within(0.5) != 24*time.Hour || newest.Seconds != 48*3600 {
			t.Errorf("newest: got %+v, want half within 24h and a sum of 48h", newest)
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
