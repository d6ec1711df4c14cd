// A row for each value of a field, as "logbraid table" prints them: the form, and what the rows and the scatter plot share.
// The server sends all rows, so sorting and plotting do not read the log again.

import {$, make, visible} from "./dom.js"
import {counted} from "./format.js"
import {showScatter} from "./scatter.js"
import {closePanel, go, plotKeys, set, sortKeys, state} from "./state.js"
import {numberIn, sortedRows} from "./table-cells.js"
import {grid, showRows} from "./table-rows.js"

const form = $("table-form")
const plot = make("div", "scatter"), both = make("div", "rows-and-plot", grid, plot)
const described = new WeakMap() // the columns of each answer

// columnsOf describes the columns that have a value. One is numeric if it has more numbers than other values.
function columnsOf(table) {
  const describe = (name, index) => {
    const cells = table.rows.map(row => row.cells[index]).filter(cell => cell !== null)
    const numbers = cells.filter(cell => isFinite(numberIn(cell))).length
    const heading = visible(table.headings[index])
    return {name, index, heading, isKey: index < table.keys, isEmpty: !cells.length, numeric: 2 * numbers > cells.length}
  }
  if (!described.has(table)) described.set(table, table.columns.map(describe).filter(column => !column.isEmpty))
  return described.get(table)
}

// fillSelect lists columns for an axis. It leaves an unchanged list alone, which may be open.
function fillSelect(key, columns) {
  const select = form.elements[key], chosen = state.get(key) || ""
  const options = [["", "-"], ...columns.map(column => [column.name, column.heading])]
  if (!options.some(([name]) => name === chosen)) options.push([chosen, visible(chosen)])
  if (select.listed !== String(options)) select.replaceChildren(...options.map(([name, heading]) => new Option(heading, name)))
  select.listed = String(options)
  select.value = chosen
  return columns.find(column => column.name === chosen)
}

// showTable draws an answer into an element. It returns notes, and the axes that may be made logarithmic.
export function showTable(element, table) {
  const columns = columnsOf(table), numeric = columns.filter(column => column.numeric)
  const [x, y, color] = plotKeys.map(key => fillSelect(key, key === "color" ? columns : numeric))
  if (!table.rows.length) {
    element.replaceChildren(make("p", "note", "No record matches."))
    return {notes: [], axes: []}
  }
  const isNew = both.parentNode !== element
  if (isNew) element.replaceChildren(both) // inserting it again would lose the focus and the scroll position
  plot.hidden = !x || !y
  const sortedBy = columns.find(column => column.name === state.get("sort"))
  const rows = sortedRows(table.rows, sortedBy, state.has("reverse"))
  showRows({columns, rows, sortedBy, isNew})
  const notes = [counted(rows.length, "row")]
  if (plot.hidden) {
    if (plotKeys.some(key => state.has(key))) notes.push("a scatter plot needs numeric columns for both x and y")
    return {notes, axes: []}
  }
  const drawn = showScatter(plot, table.rows, {x, y, color, keys: columns.filter(column => column.isKey)})
  return {notes: [...notes, ...drawn.notes], axes: drawn.axes}
}

form.onsubmit = event => {
  event.preventDefault()
  const key = form.elements.table.value.trim()
  go(() => {
    if (key !== state.get("table")) for (const name of ["row", ...sortKeys]) state.delete(name)
    if (key) state.set("table", key)
    else closePanel()
  }, true)
}
for (const key of plotKeys) form.elements[key].onchange = ({target}) => go(() => set(key, target.value))
$("table-close").onclick = () => go(closePanel)
