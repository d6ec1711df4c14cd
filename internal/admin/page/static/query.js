// The query: an aggregate of the matches, as bars or as lines over time.

import {axes, scale, zoomable} from "./chart.js"
import {$, ask, button, cancel, draw, make, note, reading, refill} from "./dom.js"
import {clock, count, natural} from "./format.js"
import {go, parameters, pick, queryKeys, selection, set, sortKeys, state} from "./state.js"

let asked

export const hasQuery = () => parameters(queryKeys).size > 0

// refreshQuery runs the query if the state has changed it, or again.
export function refreshQuery(again) {
  const result = $("result"), url = hasQuery() && `query?${selection()}&${parameters(queryKeys, sortKeys)}`
  if (url === asked && !again) return
  asked = url
  for (const key of queryKeys) $("query").elements[key].value = state.get(key) || ""
  $("query-panel").hidden = !url
  cancel(result)
  if (!url) return result.replaceChildren()
  note("query-note", "Reading ...")
  ask(result, url, {progress: percent => note("query-note", reading(percent, "Reading")), show: table => {
    table.notes = table.notes || []
    refill(result, !table.rows.length ? [make("p", "note", "No record matches.")] : table.every ? chartSeries(table) : chartRows(table))
    note("query-note", table.notes.join("; "))
  }, fail: problem => {
    result.replaceChildren()
    note("query-note", problem, true)
  }})
}

$("query").onsubmit = event => {
  event.preventDefault()
  go(() => {
    const before = String(parameters(queryKeys))
    for (const key of queryKeys) set(key, event.target.elements[key].value)
    if (String(parameters(queryKeys)) !== before) sortKeys.forEach(key => state.delete(key)) // the column may be gone
    if (!state.has("func")) state.set("func", "count")
  })
}

const value = cell => cell.text ? Number(cell.text) : NaN
const rounded = cell => cell.text.includes(".") && isFinite(cell.text) ? value(cell).toLocaleString("en",
  {maximumSignificantDigits: 4, maximumFractionDigits: 2, roundingPriority: "morePrecision", useGrouping: false}) : cell.text || "-"

// columnHead returns a head that sorts by its column, or reverses the order. The server sorts: it has more rows than it sends.
function columnHead({columns, keys, sort, descending}, c) {
  const sorter = button("", columns[c], "Sort by this column", () => go(() => {
    set("reverse", c === sort && !state.has("reverse") ? "1" : "")
    state.set("sort", columns[c])
  }))
  sorter.dataset.key = c
  const head = make("th", c < keys ? "left" : "", keys ? sorter : columns[c])
  if (keys && c === sort) head.ariaSort = descending ? "descending" : "ascending"
  return head
}

// chartRows draws a table with a bar beside the first function.
function chartRows(table) {
  const {columns, keys, rows} = table
  const values = rows.map(row => value(row[keys]) || 0), low = Math.min(0, ...values), range = Math.max(0, ...values) - low || 1
  const withBar = (cells, bar) => make("tr", "", ...cells.slice(0, keys + 1), bar, ...cells.slice(keys + 1))
  const body = rows.map((row, i) => {
    const bar = draw("svg", {height: 12, "aria-hidden": "true"}), n = values[i]
    bar.append(draw("rect", {class: n < 0 ? "s1" : "s0", x: (Math.min(0, n) - low) / range * 100 + "%", width: Math.abs(n) / range * 100 + "%", height: 12}))
    return withBar(row.map((cell, c) => c < keys ? make("td", "left", cell.text ? pick(cell) : "-") : make("td", "", rounded(cell))), make("td", "bar", keys ? bar : ""))
  })
  const head = withBar(columns.map((_, c) => columnHead(table, c)), make("th"))
  return [make("div", "scroll", make("table", "", make("thead", "", head), make("tbody", "", ...body)))]
}

// chartSeries draws a line for each group and function. An interval without records is a gap.
function chartSeries({columns, keys, every, rows, notes}) {
  const all = new Map(), most = 8
  for (const row of rows) {
    for (let c = keys; c < columns.length; c++) {
      const name = [...row.slice(1, keys).map(cell => cell.text || "-"), ...keys === 1 || columns.length > keys + 1 ? [columns[c]] : []].join(" ")
      const time = Date.parse(row[0].text), n = value(row[c])
      if (!isFinite(time + n)) continue
      if (!all.has(name)) all.set(name, {name, points: [], weight: 0})
      all.get(name).points.push({time, n, text: rounded(row[c])})
      all.get(name).weight += Math.abs(n)
    }
  }
  if (!all.size) return [make("p", "note", "No numbers to chart.")]
  if (all.size > most) notes.push(`the largest ${most} of ${count(all.size)} series`)
  const series = [...all.values()].sort((a, b) => b.weight - a.weight).slice(0, most).sort((a, b) => natural(a.name, b.name))
  const extreme = (f, key) => f(...series.map(s => f(...s.points.map(p => p[key]))))
  const times = scale($("query-panel"), {from: extreme(Math.min, "time"), to: extreme(Math.max, "time") + every, step: every, zoned: true}), {x} = times
  const {svg, y} = axes(times, {height: 130, low: extreme(Math.min, "n"), high: extreme(Math.max, "n")}), chart = make("div", "zoomable", svg)
  zoomable(chart, () => times)
  series.forEach(({name, points}, s) => {
    const joined = i => points[i]?.time - points[i - 1]?.time <= 1.5 * every // a day may have 25 hours
    svg.append(draw("path", {class: "s" + s, d: points.map((p, i) => `${joined(i) ? "L" : "M"}${x(p.time + every / 2)} ${y(p.n)}`).join("")}))
    for (const p of points.filter((_, i) => points.length <= 100 || !joined(i) && !joined(i + 1))) {
      svg.appendChild(draw("circle", {class: "s" + s, cx: x(p.time + every / 2), cy: y(p.n), r: 2})).append(draw("title", {}, `${clock(p.time)} ${name}: ${p.text}`))
    }
  })
  return [chart, make("p", "legend", ...series.map(({name}, s) => make("span", "key s" + s, name)))]
}
