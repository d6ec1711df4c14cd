// The values in a table's cells: as numbers, as text, and in order. A cell is a number, a text or null.

import {clock, rounded} from "./format.js"

const plainNumber = /^-?\d+(\.\d+)?([eE][-+]?\d+)?$/
const infinities = new Map([["+Inf", Infinity], ["-Inf", -Infinity]])

// numberIn returns a cell's number, also from a text such as "12", or else NaN.
export function numberIn(cell) {
  if (typeof cell !== "string") return cell ?? NaN
  return plainNumber.test(cell) ? Number(cell) : infinities.get(cell) ?? NaN
}

// cellText returns a cell as the page shows it. A key keeps all its digits.
export function cellText(row, {index, name, isKey}) {
  const cell = row.cells[index]
  if (cell === null) return "-"
  if (name === "logbraid_start") return clock(cell)
  return typeof cell === "number" && !isKey ? rounded(cell) : String(cell)
}

const compare = (a, b) => (a > b) - (a < b)

// sortNumber is numberIn for a sort. It keeps the digits of a long integer, which the server sends as text, and reads "1.9.1" as 1.9.
function sortNumber(cell) {
  if (typeof cell !== "string") return numberIn(cell)
  return /^-?\d{16,}$/.test(cell) ? window.BigInt(cell) : numberIn(cell.replace(/^(\d+\.\d+)\.[^.]*$/, "$1"))
}

// sortedRows orders rows as "logbraid table --sort" does: the largest first, with texts after numbers and missing values last in
// both directions. Without a column they keep the server's order.
export function sortedRows(rows, column, reverse) {
  if (!column) return rows
  const entries = rows.map(row => {
    const cell = row.cells[column.index], number = sortNumber(cell), text = typeof cell === "string" ? cell : ""
    return Number.isNaN(number) ? {row, kind: cell === null ? 2 : 1, number: 0, text} : {row, kind: 0, number, text}
  })
  const direction = reverse ? 1 : -1
  const order = (a, b) => a.kind - b.kind || direction * (compare(a.number, b.number) || compare(a.text, b.text))
  return entries.sort(order).map(entry => entry.row)
}
