package main

import (
	"bytes"
	"fmt"
	"html"
	"regexp"
	"strings"
	"time"
)

const (
	columns    = 116 // even, so that the width is an integer
	charWidth  = 8.5
	lineHeight = 20
	margin     = 18
	typing     = 1500 * time.Millisecond // how long the command is shown before the first frame
	rest       = 9 * time.Second         // how long the last frame is shown
)

// draw returns one SVG that contains all frames and makes each visible in turn. With prefers-reduced-motion it shows only
// the last.
func draw(command, about string, frames []frame) []byte {
	last := frames[len(frames)-1]
	total := typing + last.at + rest
	height := 0
	for _, f := range frames {
		height = max(height, len(f.lines)+1)
	}
	var b bytes.Buffer
	width := int(columns*charWidth) + 2*margin
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" role="img" aria-label="%s">`+"\n",
		width, height*lineHeight+2*margin, about)
	fmt.Fprint(&b, "<style>text{font:14px ui-monospace,SFMono-Regular,Menlo,Consolas,monospace;fill:#d7dae0;white-space:pre}"+
		".c{fill:#7ec699}.k{fill:#f08d49}.b{fill:#fff}.r{fill:#f0716a}.q{opacity:.6}.v{font-weight:bold}.f{visibility:hidden}\n")
	at := func(t time.Duration) float64 { return 100 * t.Seconds() / total.Seconds() }
	for i, f := range frames {
		from, to := at(typing+f.at), 100.0
		if i+1 < len(frames) {
			to = at(typing + frames[i+1].at)
		}
		fmt.Fprintf(&b, "@keyframes f%d{0%%{visibility:hidden}%.2f%%{visibility:visible}%.2f%%{visibility:hidden}}", i, from, to)
		fmt.Fprintf(&b, "#f%d{animation:f%d %.1fs step-end infinite}\n", i, i, total.Seconds())
	}
	fmt.Fprintf(&b, "@media(prefers-reduced-motion:reduce){.f{animation:none!important}#f%d{visibility:visible}}</style>\n", len(frames)-1)
	fmt.Fprintf(&b, `<rect width="100%%" height="100%%" rx="8" fill="#1d2027"/>`+"\n")
	fmt.Fprintf(&b, `<text x="%d" y="%d" class="c">$ %s</text>`+"\n", margin, margin+lineHeight/2, html.EscapeString(command))
	for i, f := range frames {
		if len(frames) > 1 {
			fmt.Fprintf(&b, `<g class="f" id="f%d">`, i)
		} else {
			b.WriteString("<g>")
		}
		var s style
		for n, line := range f.lines {
			if text := s.spans(line); text != "" {
				fmt.Fprintf(&b, `<text x="%d" y="%d"%s>%s</text>`, margin, margin+lineHeight/2+(n+1)*lineHeight, class(line), text)
			}
		}
		b.WriteString("</g>\n")
	}
	b.WriteString("</svg>\n")
	return b.Bytes()
}

// A style is the terminal's current text attributes, as CSS classes.
type style struct{ weight, colour string }

var code = regexp.MustCompile(`\x1b\[([\d;]*)m`)

// spans converts a terminal line to SVG. The style carries over to the next line.
func (s *style) spans(line string) string {
	var b strings.Builder
	show := func(text string) {
		if class := strings.TrimSpace(s.weight + " " + s.colour); class != "" && text != "" {
			fmt.Fprintf(&b, `<tspan class="%s">%s</tspan>`, class, html.EscapeString(text))
		} else {
			b.WriteString(html.EscapeString(text))
		}
	}
	from := 0
	for _, at := range code.FindAllStringSubmatchIndex(line, -1) {
		show(line[from:at[0]])
		from = at[1]
		for number := range strings.SplitSeq(line[at[2]:at[3]], ";") {
			switch number {
			case "", "0":
				*s = style{}
			case "1", "2", "7":
				s.weight = map[string]string{"1": "b", "2": "q", "7": "v"}[number]
			case "31", "32", "33", "39":
				s.colour = map[string]string{"31": "r", "32": "c", "33": "k"}[number]
			}
		}
	}
	show(line[from:])
	return b.String()
}

// class returns the attribute that colours a whole line, or "".
func class(line string) string {
	switch {
	case strings.HasPrefix(line, "kill -9"):
		return ` class="k"`
	case strings.HasPrefix(line, "  the log "), strings.Contains(line, "last words"):
		return ` class="b"`
	}
	return ""
}
