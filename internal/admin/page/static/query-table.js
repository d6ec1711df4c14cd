// A query's rows as a table with bars.

import {button, draw, make} from "./dom.js"
import {go, pick, set, state} from "./state.js"

// value returns the number in a cell, or NaN.
export const value = cell => cell.text.trim() ? Number(cell.text) : NaN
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
export function chartRows(table) {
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
