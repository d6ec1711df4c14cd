package aggregate

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"

	"github.com/DataDog/sketches-go/ddsketch"
)

const (
	// Up to maxExactValues values of a group are kept exactly, since they take no more memory than a sketch.
	maxExactValues = 1024
	// relativeError is the sketch's relative error. With the rounding of the result it stays below 1 %.
	relativeError = 0.004
)

// percentile is the nearest-rank percentile: the smallest value that at least percent of all values do not exceed.
type percentile struct {
	percent           float64
	n                 uint64
	smallest, largest float64
	hasNonIntegers    bool // not all values are integers
	exact             []float64
	sketch            *ddsketch.DDSketch
}

func (p *percentile) add(v *value) {
	p.n++
	if p.n == 1 {
		p.smallest, p.largest = v.number, v.number
	}
	p.smallest, p.largest, p.hasNonIntegers = min(p.smallest, v.number), max(p.largest, v.number), p.hasNonIntegers || !v.isInteger
	if p.n <= maxExactValues {
		p.exact = append(p.exact, v.number)
		return
	}
	if p.sketch == nil {
		p.sketch, _ = ddsketch.NewDefaultDDSketch(relativeError) // fails only for an accuracy outside (0, 1)
		for _, f := range p.exact {
			p.addToSketch(f)
		}
		p.exact = nil
	}
	p.addToSketch(v.number)
}

func (p *percentile) addToSketch(f float64) {
	limit := p.sketch.MaxIndexableValue()
	_ = p.sketch.Add(max(-limit, min(f, limit))) // fails only beyond the limit
}

func (p *percentile) result() json.RawMessage {
	const million = 1_000_000 // integer arithmetic, because in floats 0.07 * 100 is more than 7
	rank := (uint64(math.Round(p.percent*million/100))*p.n + million - 1) / million
	switch {
	case p.n == 0:
		return nil
	case rank <= 1:
		return floatJSON(p.smallest)
	case rank == p.n:
		return floatJSON(p.largest)
	case p.sketch == nil:
		slices.Sort(p.exact)
		return floatJSON(p.exact[rank-1])
	}
	// More digits would claim a precision that the sketch does not have.
	f, _ := strconv.ParseFloat(strconv.FormatFloat(p.estimateAtRank(float64(rank-1)), 'e', 3, 64), 64)
	if !p.hasNonIntegers {
		f = math.Round(f)
	}
	return floatJSON(max(p.smallest, min(f, p.largest)))
}

// estimateAtRank returns the value that has the given number of values below it. The sketch's own method takes a quantile, whose
// rounding can select the neighbouring rank.
func (p *percentile) estimateAtRank(below float64) float64 {
	s := p.sketch
	below -= s.GetNegativeValueStore().TotalCount()
	switch {
	case below < 0:
		return -s.Value(s.GetNegativeValueStore().KeyAtRank(-below - 1))
	case below < s.GetZeroCount():
		return 0
	}
	return s.Value(s.GetPositiveValueStore().KeyAtRank(below - s.GetZeroCount()))
}
