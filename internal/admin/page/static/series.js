// Turns a query's rows into series of points, and chooses those that fit into a chart.

import {natural} from "./format.js"
import {value} from "./query-table.js"

const maxSeries = 8 // page.css has as many colours
const maxPoints = 1000 // drawn of one series: about one for each pixel

// allSeries returns a series for each function and each value of the keys after the first. Its points are in the order of x,
// which is the first key. Each has the texts of its key and value, since a JavaScript number may have fewer digits.
export function allSeries({columns, keys, every, rows}) {
  const all = new Map(), nameFunctions = keys === 1 || columns.length > keys + 1
  for (const row of rows) {
    const x = every ? Date.parse(row[0].text) : value(row[0]), group = row.slice(1, keys).map(cell => cell.text)
    for (let c = keys; c < columns.length; c++) {
      const y = value(row[c]), id = JSON.stringify([...group, c])
      if (!isFinite(x) || !isFinite(y)) continue
      if (!all.has(id)) {
        const words = group.map(text => text || "-")
        if (nameFunctions) words.push(columns[c])
        all.set(id, {id, name: words.join(" "), points: []})
      }
      all.get(id).points.push({x, y, key: row[0].text, text: row[c].text})
    }
  }
  for (const {points} of all.values()) points.sort((a, b) => a.x - b.x)
  return [...all.values()].sort((a, b) => natural(a.name, b.name))
}

const peak = points => points.reduce((most, {y}) => Math.max(most, Math.abs(y)), 0)
const jump = points => points.slice(1).reduce((most, {y}, i) => Math.max(most, Math.abs(y - points[i].y)), 0)

function rank(series, measure) {
  const scores = new Map(series.map(s => [s, measure(s.points)]))
  return [...series].sort((a, b) => scores.get(b) - scores.get(a))
}

// chooseSeries returns the series to draw. Half have the highest peaks. The others have the largest jumps from one point to
// the next, because a spike may point down, or stay below another series.
export function chooseSeries(all) {
  const byPeak = rank(all, peak), half = maxSeries / 2
  const chosen = [...byPeak.slice(0, half), ...rank(byPeak.slice(half), jump).slice(0, half)]
  return all.filter(series => chosen.includes(series))
}

// downsample returns at most maxPoints: both ends, and the lowest and highest of each run of neighbours, which keeps spikes.
export function downsample(points) {
  if (points.length <= maxPoints) return points
  const length = Math.ceil(points.length / (maxPoints / 2 - 1)), kept = new Set([points[0], points.at(-1)])
  for (let i = 0; i < points.length; i += length) {
    const run = points.slice(i, i + length).sort((a, b) => a.y - b.y)
    kept.add(run[0]).add(run.at(-1))
  }
  return points.filter(point => kept.has(point))
}
