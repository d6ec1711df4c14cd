// Charts: their axes, zooming, and the records by level.

import {longestName, severalApps} from "./apps.js"
import {$, draw, make, tip} from "./dom.js"
import {clock, count, day, iso, short, wall} from "./format.js"
import {go, state} from "./state.js"
import {stepEnd, stepStart} from "./zone.js"

const levelNames = ["debug", "info", "warn", "error"]
export const letterWidth = 7 // in a lane's label

// labelWidth returns the room for the workers' names in a chart of some width.
function labelWidth(width) {
  const usual = width < 600 ? 58 : 84
  if (!severalApps()) return usual
  return Math.max(usual, Math.min(Math.floor(width / 4), longestName() * letterWidth + 14))
}

// scale maps a range of time, or of numbers, to the pixels of an element. The margins hold the workers' names and a scrollbar.
// With zoned, its steps follow the clock of the page's zone. The left margin is at least minLeft.
export function scale(element, {from, to, step, zoned, minLeft = 0}) {
  const width = element.clientWidth, left = Math.max(minLeft, labelWidth(width)), right = width - 18
  return {
    from, to, step, zoned, width, left, right,
    x: time => left + (time - from) / (to - from) * (right - left),
    time: x => from + (x - left) / (right - left) * (to - from),
  }
}

// nice returns the next round number.
function nice(n) {
  const power = 10 ** Math.floor(Math.log10(n))
  return n > 0 ? [1, 2, 3, 4, 5, 6, 8, 10].find(f => f * power >= n) * power : 0
}

const tickSteps = [[1, 2, 5, 10, 20, 50, 100, 200, 500], [1, 2, 5, 10, 15, 30].map(n => n * 1e3), [1, 2, 5, 10, 15, 30].map(n => n * 6e4),
  [1, 2, 3, 6, 12].map(n => n * 36e5), [1, 2, 7, 14, 28].map(n => n * 864e5)].flat()

// timeTicks returns round times with their labels. A label has the date where the day is another than before.
function timeTicks({from, to, left, right}) {
  const least = (to - from) / Math.max(4, (right - left) / 105)
  const step = tickSteps.find(step => step >= least) || nice(least / 864e5) * 864e5
  const end = step < 100 ? 23 : step < 1e3 ? 21 : step < 6e4 ? 19 : 16, all = []
  for (let time = stepEnd(stepStart(from - 1, step), step), last = day(Date.now()); time <= to; last = day(time), time = stepEnd(time, step)) {
    const date = day(time) === last ? "" : day(time).slice(5) + " "
    all.push({at: time, label: step >= 864e5 ? day(time) : date + wall(time).slice(11, end)})
  }
  return all
}

const finite = n => Math.max(-Number.MAX_VALUE, Math.min(n, Number.MAX_VALUE))

// fitAxis returns about `wanted` round steps that cover the numbers from low to high, as ticks with labels. With whole, no step
// is a fraction.
export function fitAxis(low, high, {wanted, whole}) {
  const size = Math.max(Math.abs(low), Math.abs(high))
  if (high - low <= size * 1e-12) { // one value, but for rounding errors
    const margin = size / 10 || 1
    return fitAxis(low && finite(low - margin), finite(high + margin), {wanted, whole})
  }
  const least = Math.max(high / wanted - low / wanted, whole ? 1 : 1e-300), power = 10 ** Math.floor(Math.log10(least))
  const step = [1, 2, 5, 10].find(f => f * power >= least) * power
  const notation = size < 1e-3 || size >= 1e15 ? "scientific" : step >= 1000 ? "compact" : "standard"
  const {format} = new Intl.NumberFormat("en", {notation, maximumSignificantDigits: 15, useGrouping: false})
  const first = Math.floor(low / step + 1e-9), last = Math.max(first + 1, Math.ceil(high / step - 1e-9))
  return Array.from({length: last - first + 1}, (_, i) => finite((first + i) * step)).map(at => ({at, label: at ? format(at) : "0"}))
}

// axes returns an empty chart with a line at each tick, and its vertical scale, which runs from the first of yTicks to the last.
export function axes(s, {height, yTicks, xTicks = timeTicks(s)}) {
  const bottom = height - 19, top = 8, low = yTicks[0].at, high = yTicks.at(-1).at
  const y = n => bottom - (n - low) / (high - low) * (bottom - top)
  const svg = draw("svg", {width: s.width, height})
  for (const {at, label} of height < 40 ? [] : yTicks) {
    svg.append(draw("line", {x1: s.left, x2: s.right, y1: y(at), y2: y(at)}), draw("text", {x: s.left - 8, y: y(at) + 4, "text-anchor": "end"}, label))
  }
  for (const {at, label} of xTicks) {
    const x = s.x(at), room = 3.2 * label.length
    svg.append(draw("line", {x1: x, x2: x, y1: top, y2: bottom + 4}), draw("text", {x: Math.min(x, s.width - room), y: height - 4, "text-anchor": "middle"}, label))
  }
  return {svg, y}
}

// zoomable makes dragging over an element zoom, to whole steps of its present scale. So does a click, unless clicked takes it.
export function zoomable(element, present, clicked) {
  const xOf = event => event.clientX - element.getBoundingClientRect().left
  element.onpointerdown = down => {
    const s = present()
    if (!s || down.button || !down.target.closest("svg") || xOf(down) < s.left - 4) return
    const startOf = time => s.zoned ? stepStart(time, s.step) : Math.floor(time / s.step) * s.step
    const endOf = start => s.zoned ? stepEnd(start, s.step) : start + s.step
    const stepAt = event => startOf(Math.max(s.from, Math.min(s.to - 1, s.time(xOf(event)))))
    const range = event => [Math.min(stepAt(down), stepAt(event)), endOf(Math.max(stepAt(down), stepAt(event)))]
    const selection = element.appendChild(make("div", "selection")), dragging = new AbortController()
    const on = (type, listener) => addEventListener(type, listener, {signal: dragging.signal})
    const end = event => {
      dragging.abort()
      selection.remove()
      if (event.type !== "pointerup" || Math.abs(event.clientX - down.clientX) < 4 && clicked?.(down)) return
      const [since, until] = range(event).map(iso)
      go(() => { state.set("since", since); state.set("until", until) })
    }
    on("pointermove", event => {
      const [since, until] = range(event).map(s.x)
      Object.assign(selection.style, {left: since + "px", width: until - since + "px"})
    })
    on("pointerup", end)
    on("pointercancel", end)
  }
}

// chartLevels draws a bar for each step, its levels one upon the other, divided by per. Without bars it draws the axis alone.
export function chartLevels(s, bars, per = 1) {
  const {from, width: step, levels} = bars || {levels: []}
  const high = Math.max(2, ...levels.map(bar => bar.reduce((a, b) => a + b) / per))
  const {svg, y} = axes(s, {height: bars ? 76 : 22, yTicks: [0, nice(high)].map(at => ({at, label: short(at)}))})
  const room = s.x(from + step) - s.x(from), width = Math.max(1, room * .8, room - 1.5), paths = levelNames.map(() => "")
  levels.forEach((bar, i) => {
    const x = s.x(from + i * step)
    let top = y(0)
    bar.forEach((n, level) => {
      if (!n || x < s.left - 1 || x > s.right) return
      const height = Math.max(y(0) - y(n / per), level > 1 ? 2 : .5) // one error among thousands of records can be seen
      top -= height
      paths[level] += `M${x} ${top}h${width}v${height}h${-width}z`
    })
  })
  svg.append(...paths.map((d, level) => draw("path", {class: "filled " + levelNames[level], d})))
  svg.onpointermove = event => {
    const i = Math.floor((s.time(event.clientX - svg.getBoundingClientRect().left) - from) / step)
    const numbers = (levels[i] || []).flatMap((n, level) => n ? [`${count(n)} ${levelNames[level]}`] : []).reverse()
    tip(event, numbers.length && `${clock(from + i * step, step < 1000 ? 23 : 19)}\n${numbers.join(", ")}`)
  }
  $("chart").replaceChildren(svg)
}

// sparkline draws a group's records over the range of the chart.
export function sparkline({from, width: step, counts}, range) {
  const cells = Array(36).fill(0), svg = draw("svg", {class: "spark", viewBox: "0 0 72 20", "aria-hidden": "true"})
  counts.forEach((n, i) => {
    const at = Math.floor((from + (i + .5) * step - range.from) / (range.to - range.from) * cells.length)
    if (at >= 0) cells[Math.min(at, cells.length - 1)] += n
  })
  const highest = Math.max(1, ...cells)
  svg.append(draw("line", {x1: 0, x2: 72, y1: 19.5, y2: 19.5}),
    draw("path", {class: "filled", d: cells.map((n, i) => n ? `M${2 * i} 20h1.5v${-3 - 17 * n / highest}h-1.5z` : "").join("")}))
  return svg
}
