// A query's rows as lines, over time or over a number, and the readout of one point.

import {axes, scale, zoomable} from "./chart.js"
import {$, draw, make} from "./dom.js"
import {clock, count} from "./format.js"
import {along, extent, fitTicks, labelRoom, numberScale, offAxisNotes} from "./number-axes.js"
import {allSeries, chooseSeries, downsample} from "./series.js"

const height = 150
const maxDots = 100 // a series with more points is a plain line

let cursor = {} // the point in the readout: its series' id, and its x. It outlives the chart, which each repeat replaces.

export function forgetCursor() {
  cursor = {}
}

// chartLines returns the elements of a chart with a line for each series, and notes on what it leaves out.
export function chartLines(table) {
  const {all, notes} = seriesOnAxes(table), series = chooseSeries(all)
  if (!all.length) return {elements: [make("p", "note", "No numbers to chart.")], notes}
  const points = series.flatMap(s => s.points), plot = emptyPlot(table, points)
  let drawn = 0
  series.forEach((s, i) => {
    s.colour = "s" + i
    drawn += drawLine(plot, s)
  })
  if (series.length < all.length) notes.push(`${series.length} of ${count(all.length)} series: those with the highest peaks and the largest jumps`)
  if (drawn < points.length) notes.push(`${count(drawn)} of ${count(points.length)} points are drawn, with the highs and lows`)
  const legend = make("p", "legend", ...series.map(({name, colour}) => make("span", "key " + colour, name)))
  return {elements: [plot.chart, readout(plot, series), legend], notes}
}

// seriesOnAxes returns the series without the points that a logarithmic axis has no place for, and a note on those.
function seriesOnAxes(table) {
  const all = allSeries(table), placeX = table.every ? Number : along("x"), placeY = along("y")
  let offAxis = 0
  for (const series of all) {
    const placed = series.points.filter(({x, y}) => isFinite(placeX(x)) && isFinite(placeY(y)))
    offAxis += series.points.length - placed.length
    series.points = placed
  }
  return {all: all.filter(series => series.points.length), notes: offAxisNotes(offAxis)}
}

// emptyPlot draws axes that fit the points. It returns the chart, and how to place and describe a point.
function emptyPlot({columns, every}, points) {
  const xs = extent(points, "x"), ys = extent(points, "y")
  const yTicks = fitTicks("y", ys, 5), minLeft = labelRoom(yTicks), panel = $("query-panel"), placeX = along("x"), placeY = along("y")
  const s = every ? scale(panel, {from: xs.low, to: xs.high + every, step: every, zoned: true, minLeft}) : numberScale(panel, xs, {minLeft})
  const {svg, y} = axes(s, {height, yTicks, xTicks: s.ticks}), chart = make("div", "lines", svg)
  if (every) {
    chart.classList.add("zoomable")
    zoomable(chart, () => s, down => down.pointerType === "touch") // a finger cannot hover, so a tap only reads a point
  }
  const keyOf = point => every ? clock(point.x, every % 1000 ? 23 : 19) : `${columns[0]} ${point.key} ·`
  return {
    chart, svg,
    title: columns[0],
    maxGap: every ? 1.5 * every : Infinity, // an interval without records breaks the line; a day may have 25 hours
    place: point => ({cx: s.x(every ? point.x + every / 2 : placeX(point.x)), cy: y(placeY(point.y))}),
    describe: (point, name) => `${keyOf(point)} ${name}: ${point.text}`,
  }
}

// drawLine draws a series, and returns the number of points drawn.
function drawLine({svg, maxGap, place, describe}, {name, points, colour}) {
  const drawn = new Set(downsample(points)), pieces = []
  points.forEach((point, i) => {
    if (!i || point.x - points[i - 1].x > maxGap) pieces.push([])
    if (drawn.has(point)) pieces.at(-1).push(point)
  })
  const moves = pieces.flatMap(piece => piece.map(place).map(({cx, cy}, i) => `${i ? "L" : "M"}${cx} ${cy}`))
  svg.append(draw("path", {class: colour, d: moves.join("")}))
  for (const point of pieces.filter(piece => points.length <= maxDots || piece.length === 1).flat()) {
    const dot = draw("circle", {class: colour, r: 2, ...place(point)})
    dot.append(draw("title", {}, describe(point, name)))
    svg.append(dot)
  }
  return drawn.size
}

const nearest = (items, distance) => items.reduce((best, item) => distance(item) < distance(best) ? item : best)

// readout returns the line below the chart. It names the horizontal axis until the pointer, a tap or an arrow key chooses
// a point. Points that are not drawn can be chosen too.
function readout({chart, svg, title, place, describe}, series) {
  const text = make("p", "readout", title), marker = draw("g", {"pointer-events": "none"})
  let line = series.find(s => s.id === cursor.id) || series[0]
  const choose = point => {
    cursor = {id: line.id, x: point.x}
    text.textContent = describe(point, line.name)
    marker.replaceChildren(draw("ellipse", {class: "marker " + line.colour, rx: 4, ry: 4, ...place(point)}))
  }
  const atCursor = () => nearest(line.points, point => Math.abs(point.x - cursor.x))
  const followPointer = event => {
    const box = svg.getBoundingClientRect()
    const distance = point => {
      const {cx, cy} = place(point)
      return Math.hypot(box.x + cx - event.clientX, box.y + cy - event.clientY)
    }
    const candidates = series.map(s => nearest(s.points, distance)), point = nearest(candidates, distance)
    line = series[candidates.indexOf(point)]
    choose(point)
  }
  svg.onpointermove = svg.onpointerdown = followPointer
  chart.onkeydown = event => {
    const step = {ArrowLeft: -1, ArrowRight: 1, Home: -Infinity, End: Infinity}[event.key] || 0
    const across = {ArrowUp: -1, ArrowDown: 1}[event.key] || 0
    const isShortcut = event.altKey || event.ctrlKey || event.metaKey
    if (isShortcut || !(step || across)) return
    event.preventDefault()
    line = series.at((series.indexOf(line) + across) % series.length)
    const index = (cursor.id ? line.points.indexOf(atCursor()) : -1) + step
    choose(line.points[Math.max(0, Math.min(index, line.points.length - 1))])
  }
  Object.assign(chart, {tabIndex: 0, role: "img", ariaLabel: `Lines by ${title}. The arrow keys choose a point.`})
  chart.dataset.key = "lines"
  text.ariaLive = "polite"
  svg.append(marker)
  if (line.id === cursor.id) choose(atCursor())
  return text
}
