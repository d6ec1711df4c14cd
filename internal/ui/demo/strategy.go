package demo

import (
	"errors"
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"slices"
)

// This file is the simulation, and does no logging. It has the prices, a trading strategy with three parameters, and the
// profit of an account that follows it.

// A market is the price of one commodity over time.
type market struct {
	name   string
	prices []float64
}

const (
	pricesPerMarket   = 2_500 // prices in a market
	initialCash       = 10_000.0
	fee               = 0.002 // of each trade
	resamplesPerTrial = 2000  // per trial, with the prices shuffled
)

// makeMarkets generates prices that trend for a while, then turn. The same seed gives the same prices.
func makeMarkets(seed uint64) []market {
	r := rand.New(rand.NewPCG(seed, 1))
	var all []market
	for _, name := range []string{"copper", "coffee", "wheat", "silver"} {
		m := market{name: name, prices: make([]float64, pricesPerMarket)}
		price, trend := 1.0, 0.0
		basePrice := 40 + 60*r.Float64()
		for i := range m.prices {
			if r.IntN(90) == 0 {
				trend = 0.0010 * r.NormFloat64()
			}
			price *= math.Exp(trend + 0.012*r.NormFloat64() - 0.005*math.Log(price))
			m.prices[i] = basePrice * price
		}
		all = append(all, m)
	}
	return all
}

// Params are the strategy's parameters: buy when the average of the last Fast prices rises above that of the last Slow ones,
// and sell when it falls below, or when a position has lost Stop percent.
type Params struct {
	Fast int     `json:"fast"`
	Slow int     `json:"slow"`
	Stop float64 `json:"stop"`
}

func (p Params) String() string {
	return fmt.Sprintf("fast=%d slow=%d stop=%.1f %%", p.Fast, p.Slow, p.Stop)
}

// randomParams returns a trial's random parameters. They are the same in every process.
func randomParams(seed uint64, trial int) Params {
	r := rand.New(rand.NewPCG(seed, uint64(trial)+2))
	fast := 3 + r.IntN(28)
	return Params{Fast: fast, Slow: fast + 5 + r.IntN(90), Stop: 0.5 + 0.1*float64(r.IntN(75))}
}

// The errors of a trial. Neither is injected: they arise from certain parameters and prices.
var (
	errNoCash        = errors.New("order refused: not enough cash")
	errNoConvergence = errors.New("no convergence")
)

// A trade is a position from its purchase to its sale.
type trade struct {
	buyIndex, sellIndex int // indexes into the prices
	buyPrice, sellPrice float64
	hitStopLoss         bool // sold because of the stop
}

func (t trade) gain() float64 { return t.sellPrice/t.buyPrice - 1 - fee }

// trades walks through the prices and yields each trade.
func (p Params) trades(prices []float64) iter.Seq[trade] {
	return func(yield func(trade) bool) {
		var fast, slow float64 // sums
		holding, t := false, trade{}
		for i, price := range prices {
			fast, slow = fast+price, slow+price
			if i >= p.Fast {
				fast -= prices[i-p.Fast]
			}
			if i < p.Slow {
				continue
			}
			slow -= prices[i-p.Slow]
			above := fast*float64(p.Slow) > slow*float64(p.Fast)
			switch {
			case !holding && above:
				holding, t = true, trade{buyIndex: i, buyPrice: price}
			case holding && (!above || price < t.buyPrice*(1-p.Stop/100)):
				holding, t.sellIndex, t.sellPrice, t.hitStopLoss = false, i, price, above
				if !yield(t) {
					return
				}
			}
		}
	}
}

// profit returns the relative gain of an account that puts a fraction of its cash into each of these trades.
func profit(gains []float64, fraction float64) float64 {
	account := 1.0
	for _, g := range gains {
		account *= 1 + fraction*g
	}
	return account - 1
}

// bestFraction uses Newton's method to find the fraction of cash per trade that would have maximized the account's growth.
func bestFraction(gains []float64) (float64, error) {
	fraction := 0.0
	for range 5 {
		var slope, curve float64
		for _, g := range gains {
			x := g / (1 + fraction*g)
			slope += x
			curve -= x * x
		}
		step := slope / curve
		fraction -= step
		if math.Abs(step) < 1e-9 {
			return min(max(fraction, 0.05), 1), nil
		}
		if math.IsNaN(fraction) || math.Abs(fraction) > 50 {
			break
		}
	}
	return 0, errNoConvergence
}

// resampledProfit runs the strategy many times over shuffled price changes, and returns the median profit. This filters out results
// that were only luck.
func (p Params) resampledProfit(markets []market, fraction float64, seed uint64) float64 {
	const block = 250
	r := rand.New(rand.NewPCG(seed, uint64(p.Fast*1000+p.Slow)))
	results := make([]float64, 0, resamplesPerTrial)
	prices := make([]float64, pricesPerMarket)
	var gains []float64
	for range resamplesPerTrial {
		gains = gains[:0]
		for _, m := range markets {
			level := m.prices[0]
			for i := 0; i < pricesPerMarket; i += block {
				from := r.IntN(pricesPerMarket - block)
				scale := level / m.prices[from]
				for j := range block {
					prices[i+j] = m.prices[from+j] * scale
				}
				level = prices[i+block-1]
			}
			for t := range p.trades(prices) {
				gains = append(gains, t.gain())
			}
		}
		results = append(results, profit(gains, fraction/float64(len(markets))))
	}
	slices.Sort(results)
	return results[resamplesPerTrial/2]
}
