package main

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"
)

// A Table is what a bench found.
type Table struct {
	Load    Load
	Rounds  int
	Rows    []Row
	Skipped []string
	Results []Result
}

// A Row is one contestant's medians, with the range of its rounds.
type Row struct {
	Name, About     string
	Rate, Low, High float64 // records/s
	CPU             float64 // CPU seconds per million records, all processes
	samples         []Sample
}

func (f Sample) rate() float64       { return float64(f.Records) / f.Wall.Seconds() }
func (f Sample) perMillion() float64 { return f.CPU.Seconds() / float64(f.Records) * 1e6 }

func newRow(c Contestant, samples []Sample) Row {
	var rates, cpus []float64
	for _, f := range samples {
		rates = append(rates, f.rate())
		cpus = append(cpus, f.perMillion())
	}
	about := c.About
	if c.LoadDivisor > 1 {
		about += fmt.Sprintf("; one in %d of the records", c.LoadDivisor)
	}
	return Row{Name: c.Name, About: about, samples: samples,
		Rate: median(rates), Low: slices.Min(rates), High: slices.Max(rates), CPU: median(cpus)}
}

func median(v []float64) float64 {
	v = slices.Sorted(slices.Values(v))
	if n := len(v); n%2 == 0 {
		return (v[n/2-1] + v[n/2]) / 2
	}
	return v[len(v)/2]
}

// reference is the row that the ratios are taken against.
const reference = "logbraid"

func (r Row) masterMemory() string {
	if !strings.HasPrefix(r.Name, reference) {
		return ""
	}
	return fmt.Sprintf("%.0f MB", r.memory())
}

// memory is the median of the rounds' largest resident sizes, in MB.
func (r Row) memory() float64 {
	var most []float64
	for _, f := range r.samples {
		most = append(most, float64(f.Memory)/(1<<20))
	}
	return median(most)
}

// contestants is the table of the contestants, with its method.
func (t *Table) contestants() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d workers x %d records of about 250 bytes; medians of %d interleaved rounds after one to warm up; every file checked for completeness and order.\n\n",
		t.Load.Workers, t.Load.Records, t.Rounds)
	fmt.Fprintf(&b, "%s, %s, %d CPUs, %s.\n\n", machine(), runtime.Version(), runtime.NumCPU(), time.Now().UTC().Format(time.DateOnly))
	b.WriteString("| system | what | records/s | lowest to highest | CPU s per million | memory of the master |\n|---|---|---:|---:|---:|---:|\n")
	for _, r := range t.Rows {
		fmt.Fprintf(&b, "| %s | %s | %s | %s to %s | %.2f | %s |\n",
			r.Name, r.About, thousands(r.Rate), thousands(r.Low), thousands(r.High), r.CPU, r.masterMemory())
	}
	for _, s := range t.Skipped {
		fmt.Fprintf(&b, "\nSkipped: %s\n", s)
	}
	return b.String()
}

// Markdown writes the contestants, and the results.
func (t *Table) Markdown(w io.Writer) error {
	var b strings.Builder
	b.WriteString(t.contestants())
	writeResults(&b, slices.Concat(t.results(), t.Results))
	_, err := io.WriteString(w, strings.TrimRight(b.String(), "\n")+"\n")
	return err
}

func thousands(v float64) string {
	if v >= 1e6 {
		return fmt.Sprintf("%.2f M", v/1e6)
	}
	return fmt.Sprintf("%.0f k", v/1e3)
}

// machine names the processor where the system reports it.
func machine() string {
	text, err := os.ReadFile("/proc/cpuinfo")
	if err == nil {
		for line := range strings.Lines(string(text)) {
			if key, value, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(key) == "model name" {
				return strings.TrimSpace(value)
			}
		}
	}
	return runtime.GOOS + "/" + runtime.GOARCH
}
