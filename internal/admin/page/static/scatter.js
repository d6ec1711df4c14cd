// Two numeric columns of a table as a scatter plot. A point leads to its row.

import {axes} from "./chart.js"
import {draw, make, refill} from "./dom.js"
import {counted} from "./format.js"
import {along, extent, fitTicks, labelRoom, numberScale, offAxisNotes} from "./number-axes.js"
import {colorRows} from "./scatter-colors.js"
import {chooseRow, clickRow, state} from "./state.js"
import {cellText, numberIn} from "./table-cells.js"

const height = 200
const reach = 24 // px from a click to its point
const pointsPerLayer = 150, maxLayers = 32

let cursor // the ID of the row in the readout. It outlives the plot, which each repeat replaces.

// showScatter draws the rows into an element. It returns notes on what it leaves out, and the axes that may be made logarithmic.
export function showScatter(element, rows, columns) {
  const numbered = rows.map(row => ({row, x: numberIn(row.cells[columns.x.index]), y: numberIn(row.cells[columns.y.index])}))
    .filter(({x, y}) => isFinite(x) && isFinite(y))
  const placeX = along("x"), placeY = along("y")
  const points = numbered.filter(({x, y}) => isFinite(placeX(x)) && isFinite(placeY(y)))
  const notes = offAxisNotes(numbered.length - points.length)
  if (numbered.length < rows.length) notes.unshift(`not drawn: ${counted(rows.length - numbered.length, "row")} without both numbers`)
  if (!points.length) {
    element.replaceChildren(make("p", "note", "No numbers to chart."))
    return {notes, axes: ["x", "y"]}
  }
  const yTicks = fitTicks("y", extent(points, "y"), 5)
  const s = numberScale(element, extent(points, "x"), {minLeft: labelRoom(yTicks), covers: true})
  const {svg, y} = axes(s, {height, yTicks, xTicks: s.ticks})
  for (const point of points) Object.assign(point, {cx: s.x(placeX(point.x)), cy: y(placeY(point.y))})
  const colors = colorRows(points.map(point => point.row), columns.color)
  drawPoints(svg, points, colors.classOf)
  const chart = make("div", "points", svg)
  refill(element, [chart, readout(chart, points, columns), colors.legend])
  return {notes, axes: ["x", "y", ...colors.isScale ? ["color"] : []]}
}

// drawPoints draws a path for each colour, in which a point is a line without length. That is far faster than an element each.
// The colours take turns in several layers, or the last one would cover the others where points are dense.
function drawPoints(svg, points, classOf) {
  const layers = Array.from({length: Math.min(maxLayers, Math.ceil(points.length / pointsPerLayer))}, () => new Map())
  points.forEach(({row, cx, cy}, i) => {
    const paths = layers[i % layers.length], name = classOf(row)
    paths.set(name, `${paths.get(name) || ""}M${cx.toFixed(1)} ${cy.toFixed(1)}h0`)
  })
  const size = points.length > 1000 ? "small" : "large"
  layers.forEach((paths, i) => {
    const names = [...paths.keys()].sort(), turn = i % names.length
    for (const name of [...names.slice(turn), ...names.slice(0, turn)]) {
      svg.append(draw("path", {class: `dots ${size} ${name}`, d: paths.get(name)}))
    }
  })
}

// readout returns the line below the plot. It names the axes until the pointer or an arrow key is at a point.
function readout(chart, points, {x, y, color, keys}) {
  const svg = chart.firstElementChild, title = `${y.heading} by ${x.heading}`
  const text = make("p", "readout", title), marker = draw("g", {"pointer-events": "none"})
  const ring = (point, name) => draw("ellipse", {class: name, rx: 6, ry: 6, cx: point.cx, cy: point.cy})
  const pointOf = id => points.find(point => point.row.id === id)
  const named = new Set([...keys.filter(key => key.name !== "logbraid_job"), x, y, color].filter(Boolean))
  const moveTo = point => {
    cursor = point.row.id
    text.textContent = [...named].map(column => `${column.heading} ${cellText(point.row, column)}`).join(" · ")
    marker.replaceChildren(ring(point, "ring"))
  }
  const pointAt = event => {
    const box = svg.getBoundingClientRect()
    const distance = ({cx, cy}) => Math.hypot(box.x + cx - event.clientX, box.y + cy - event.clientY)
    const nearest = points.reduce((best, point) => distance(point) < distance(best) ? point : best)
    if (distance(nearest) > reach) return undefined
    moveTo(nearest)
    return nearest
  }
  svg.onpointermove = event => svg.classList.toggle("over-point", Boolean(pointAt(event)))
  let pressed // a click has only whole pixels, and so could choose another point than the readout names
  svg.onpointerdown = event => { pressed = pointAt(event) }
  svg.onclick = () => pressed && clickRow(pressed.row.id)
  chart.onkeydown = event => {
    const [coordinate, step] = keySteps[event.key] || []
    if (event.altKey || event.ctrlKey || event.metaKey) return
    if (event.key === "Enter" && pointOf(cursor)) chooseRow(cursor)
    if (!step) return
    event.preventDefault()
    const ordered = [...points].sort((a, b) => a[coordinate] - b[coordinate])
    moveTo(ordered[Math.max(0, Math.min(ordered.indexOf(pointOf(cursor)) + step, ordered.length - 1))])
  }
  Object.assign(chart, {tabIndex: 0, role: "img", ariaLabel: `${title}. The arrow keys choose a point, and Enter shows its records.`})
  chart.dataset.key = "points"
  text.ariaLive = "polite"
  const chosen = pointOf(state.get("row")), current = chosen || pointOf(cursor)
  svg.append(...chosen ? [ring(chosen, "ring chosen")] : [], marker)
  if (current) moveTo(current)
  return text
}

// The coordinate along which each key moves, and by how many points.
const keySteps = {
  ArrowLeft: ["x", -1], ArrowRight: ["x", 1], Home: ["x", -Infinity], End: ["x", Infinity],
  ArrowDown: ["y", -1], ArrowUp: ["y", 1], PageDown: ["y", -Infinity], PageUp: ["y", Infinity],
}
