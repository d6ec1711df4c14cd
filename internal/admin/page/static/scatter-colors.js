// The colours of a scatter plot: one for each value of a column, or shades for a column with many numbers.

import {make} from "./dom.js"
import {natural, rounded} from "./format.js"
import {along} from "./number-axes.js"
import {cellText, numberIn} from "./table-cells.js"

// page.css has the classes s0 to s6, the grey s7, and shade0 to shade7.
const maxValues = 7, grey = "s7"
const shades = Array.from({length: 8}, (_, i) => "shade" + i)

const legendOf = (column, ...keys) => make("p", "legend", make("span", "", column.heading + ":"), ...keys)
const greyKey = text => make("span", "key " + grey, text)

// colorRows returns a function for the class of a row, and the legend. column may be undefined.
export function colorRows(rows, column) {
  if (!column) return {classOf: () => "s0", legend: ""}
  const counts = new Map()
  for (const {cells: {[column.index]: cell}} of rows) if (cell !== null) counts.set(cell, (counts.get(cell) || 0) + 1)
  return column.numeric && counts.size > maxValues ? byShade(rows, column, [...counts.keys()]) : byValue(rows, column, counts)
}

// byValue gives the most frequent values a colour each.
function byValue(rows, column, counts) {
  const frequent = [...counts.keys()].sort((a, b) => counts.get(b) - counts.get(a)).slice(0, maxValues)
  const values = frequent.sort((a, b) => numberIn(a) - numberIn(b) || natural(a, b))
  const classes = new Map(values.map((value, i) => [value, "s" + i]))
  const classOf = row => classes.get(row.cells[column.index]) || grey
  const keys = values.map(value => make("span", "key " + classes.get(value), cellText({cells: {[column.index]: value}}, column)))
  if (rows.some(row => classOf(row) === grey)) keys.push(greyKey(counts.size > maxValues ? "others" : "none"))
  return {classOf, legend: legendOf(column, ...keys)}
}

// byShade divides the range of the numbers into equal steps.
function byShade(rows, column, cells) {
  const place = along("color")
  const numbers = Float64Array.from(cells, numberIn).filter(n => isFinite(place(n))).sort()
  const [low, high] = [numbers[0], numbers.at(-1)].map(place)
  const classOf = row => {
    const at = place(numberIn(row.cells[column.index]))
    return isFinite(at) ? shades[Math.min(shades.length - 1, Math.floor((at - low) / (high - low) * shades.length) || 0)] : grey
  }
  const keys = []
  if (numbers.length) keys.push(make("span", "ramp", rounded(numbers[0]), ...shades.map(name => make("i", name)), rounded(numbers.at(-1))))
  if (rows.some(row => classOf(row) === grey)) keys.push(greyKey("none"))
  return {classOf, legend: legendOf(column, ...keys), isScale: true}
}
