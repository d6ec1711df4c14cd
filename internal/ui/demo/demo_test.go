package demo

import (
	"errors"
	"log/slog"
	"slices"
	"testing"
)

// The same seed gives the same search, whatever process runs a trial.
func TestTrialsAreRepeatable(t *testing.T) {
	first, second := makeMarkets(7), makeMarkets(7)
	p := randomParams(7, 11)
	if p != randomParams(7, 11) {
		t.Error("the same trial has other parameters")
	}
	a, b := p.resampledProfit(first[:1], 0.5, 7), p.resampledProfit(second[:1], 0.5, 7)
	if a != b {
		t.Errorf("profit %v, then %v", a, b)
	}
	if other := makeMarkets(8); other[0].prices[9] == first[0].prices[9] {
		t.Error("another seed gives the same prices")
	}
}

func TestDefaultSearchRepeatsEachError(t *testing.T) {
	failures := map[string]int{}
	errStop := errors.New("the first result is enough")
	for trial := 1; trial <= DefaultTrials; trial++ {
		_ = runTrial(DefaultSeed, trial, slog.New(slog.DiscardHandler), func(r result) error {
			failures[r.Error]++
			return errStop
		})
	}
	if failures[errNoCash.Error()] < 2 || failures[errNoConvergence.Error()] < 2 || failures[""] < DefaultTrials*4/5 {
		t.Errorf("trials by error: got %v, want each error at least twice, and mostly none", failures)
	}
}

func TestStopLossEndsTrade(t *testing.T) {
	rising := []float64{10, 10, 10, 11, 12, 13, 14, 9, 9, 9}
	all := slices.Collect(Params{Fast: 1, Slow: 3, Stop: 5}.trades(rising))
	if len(all) != 1 || all[0].buyIndex != 3 || all[0].sellIndex != 7 || all[0].buyPrice != 11 || all[0].sellPrice != 9 {
		t.Errorf("trades: %+v", all)
	}
}

func TestBestFraction(t *testing.T) {
	// Half of the trades win 20 %, half lose 10 %: the share is 1/0.1 x 0.5 - 1/0.2 x 0.5, so all of the cash.
	fraction, err := bestFraction([]float64{0.2, -0.1})
	if err != nil || fraction != 1 {
		t.Errorf("share %v, error %v; want 1", fraction, err)
	}
	if _, err := bestFraction([]float64{0.1, 0.2}); !errors.Is(err, errNoConvergence) {
		t.Errorf("trades that all win have no best share, but the error is %v", err)
	}
}
