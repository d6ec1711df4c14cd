// A query's rows as a table with bars.

import {button, draw, make} from "./dom.js"
import {rounded} from "./format.js"
import {go, pick, set, state} from "./state.js"

// value returns the number in a cell, or NaN.
export const value = cell => cell.text.trim() ? Number(cell.text) : NaN
const shown = cell => cell.text.includes(".") && isFinite(cell.text) ? rounded(value(cell)) : cell.text || "-"

// sortingHead returns a head that sorts by a column, or reverses the order. order is that of the rows, if they are sorted by it.
export function sortingHead(name, {heading = name, className, order}) {
  const sorter = button("", heading, "Sort by this column", () => go(() => {
    set("reverse", order && !state.has("reverse") ? "1" : "")
    state.set("sort", name)
  }))
  sorter.dataset.key = name
  return Object.assign(make("th", className, sorter), {ariaSort: order || null})
}

// The server sorts a query: it has more rows than it sends.
function columnHead({columns, keys, sort, descending}, c) {
  if (!keys) return make("th", "", columns[c])
  return sortingHead(columns[c], {className: c < keys ? "left" : "", order: c === sort && (descending ? "descending" : "ascending")})
}

// chartRows draws a table with a bar beside the first function.
export function chartRows(table) {
  const {columns, keys, rows} = table
  const values = rows.map(row => value(row[keys]) || 0), low = Math.min(0, ...values), range = Math.max(0, ...values) - low || 1
  const withBar = (cells, bar) => make("tr", "", ...cells.slice(0, keys + 1), bar, ...cells.slice(keys + 1))
  const body = rows.map((row, i) => {
    const bar = draw("svg", {height: 12, "aria-hidden": "true"}), n = values[i]
    bar.append(draw("rect", {class: n < 0 ? "s1" : "s0", x: (Math.min(0, n) - low) / range * 100 + "%", width: Math.abs(n) / range * 100 + "%", height: 12}))
    return withBar(row.map((cell, c) => c < keys ? make("td", "left", cell.text ? pick(cell) : "-") : make("td", "", shown(cell))), make("td", "bar", keys ? bar : ""))
  })
  const head = withBar(columns.map((_, c) => columnHead(table, c)), make("th"))
  return [make("div", "scroll", make("table", "", make("thead", "", head), make("tbody", "", ...body)))]
}
