// The rows of a table. Only those near the visible part are in the document, so that their number does not matter.

import {make, refill} from "./dom.js"
import {sortingHead} from "./query-table.js"
import {chooseRow, clickRow, state} from "./state.js"
import {cellText} from "./table-cells.js"

const rowHeight = 22 // px, as in page.css; the head has the same height
const spareRows = 20 // on each side of the visible ones
const widthSample = 300 // rows
const maxWidth = 40 // characters

const head = make("tr"), body = make("tbody"), table = make("table", "", make("thead", "", head), body)
const fullHeight = make("div", "", table)
export const grid = make("div", "grid", fullHeight)

let columns = [], rows = []
let cursor = 0 // the index of the row that the keys move
let before = {} // the order and the chosen row when the rows were last shown

const cellClass = ({numeric, isKey, name}) => [!numeric && "left", isKey && name !== "logbraid_job" && "pinned"].filter(Boolean).join(" ")

function rowElement(row, index) {
  const e = make("tr", index === cursor ? "cursor" : "", ...columns.map(column => {
    const cell = make("td", cellClass(column), cellText(row, column)), value = row.cells[column.index]
    if (column.name === "logbraid_errors" && value) cell.classList.add("bad")
    return Object.assign(cell, {role: "gridcell", title: value ?? ""})
  }))
  return Object.assign(e, {id: "row-" + index, role: "row", index, ariaRowIndex: index + 2, ariaSelected: row.id === state.get("row")})
}

function drawVisibleRows() {
  const first = Math.max(0, Math.floor(grid.scrollTop / rowHeight) - spareRows)
  const end = first + Math.ceil(innerHeight / 2 / rowHeight) + 2 * spareRows
  fullHeight.style.paddingTop = first * rowHeight + "px"
  body.replaceChildren(...rows.slice(first, end).map((row, i) => rowElement(row, first + i)))
  grid.setAttribute("aria-activedescendant", "row-" + cursor)
}

function moveCursor(index) {
  cursor = Math.max(0, Math.min(index, rows.length - 1))
  const top = cursor * rowHeight
  grid.scrollTop = Math.min(top, Math.max(grid.scrollTop, top + 2 * rowHeight - grid.clientHeight))
}

// columnHead returns a head that is as wide as a sample of its cells, so that scrolling rarely moves a column.
function columnHead(column, sortedBy) {
  const order = state.has("reverse") ? "ascending" : "descending", step = Math.ceil(rows.length / widthSample)
  const e = sortingHead(column.name, {heading: column.heading, className: cellClass(column), order: column === sortedBy && order})
  const lengths = rows.filter((_, i) => i % step === 0).map(row => cellText(row, column).length)
  e.style.minWidth = Math.min(maxWidth, Math.max(...lengths)) + 2 + "ch"
  e.role = "columnheader"
  return e
}

// showRows fills the grid. It scrolls to the top for a new table or order, and to a row that was just chosen.
export function showRows(shown) {
  ({columns, rows} = shown)
  if (shown.isNew) before = {}
  refill(head, columns.map(column => columnHead(column, shown.sortedBy)))
  fullHeight.style.height = (rows.length + 1) * rowHeight + "px"
  grid.ariaRowCount = rows.length + 1
  const now = {order: [state.get("sort"), state.has("reverse")].join(), row: state.get("row")}
  const chosen = rows.findIndex(row => row.id === now.row)
  if (now.order !== before.order || cursor >= rows.length) moveCursor(0)
  if (now.row !== before.row && chosen >= 0) moveCursor(chosen)
  before = now
  drawVisibleRows()
  const keyWidth = head.querySelector(".pinned")?.offsetWidth
  table.classList.toggle("wide-key", keyWidth > grid.clientWidth / 2) // if pinned, it would cover the other columns
}

Object.assign(grid, {tabIndex: 0, role: "grid", ariaLabel: "Table. The arrow keys choose a row, and Enter shows its records."})
table.role = "none" // the grid is the element that scrolls
head.role = "row"
grid.onscroll = drawVisibleRows
body.onclick = ({target}) => {
  const index = target.closest("tr")?.index
  if (index !== undefined && getSelection().isCollapsed) clickRow(rows[index].id)
}
grid.onkeydown = event => {
  const page = Math.floor(grid.clientHeight / rowHeight) - 1
  const step = {ArrowUp: -1, ArrowDown: 1, PageUp: -page, PageDown: page, Home: -Infinity, End: Infinity}[event.key]
  if (event.altKey || event.ctrlKey || event.metaKey) return
  if (event.key === "Enter" && event.target === grid) chooseRow(rows[cursor].id)
  if (!step) return
  event.preventDefault()
  grid.focus({preventScroll: true}) // from a column's head
  moveCursor(cursor + step)
  drawVisibleRows()
}
