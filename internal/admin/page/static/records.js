// The log: the live tail, or a window into the matches of a search that moves as one scrolls.

import {$, ask, button, cancel, make, note, refusal, visible} from "./dom.js"
import {count, counted, day} from "./format.js"
import {align, line, searched} from "./line.js"
import {go, state, toggle, withColumns} from "./state.js"

const log = $("live"), lines = $("lines")
const page = 200 // records of one request
const keep = 2000, keepLive = 500 // lines in the document

let source, paused = false // of the live tail
let first = 0, total = 0 // of a search: matches before the first line, and all
let stuck = true // to the end
let scrolled = 0, height = 0 // of the log, when last seen

export const isFollowing = () => Boolean(source) && !paused

const shownLines = () => lines.querySelectorAll(".line")
const scrollToEnd = () => { log.scrollTop = log.scrollHeight }

// problem shows why the filters were refused, with the place marked.
function problem(text) {
  $("problem").textContent = text.replace(/^--filter: /, "")
  $("filter").ariaInvalid = text.includes("--filter")
}

function render(records, anew) {
  const columns = state.getAll("column"), options = {words: searched(), columns}
  align(log, records, {heads: columns, anew})
  $("heads").replaceChildren(...!columns.length ? [] : [make("time", "", "time"), make("b", "", "level"), make("span", "worker", "worker"),
    make("span", "logger", "logger"), ...columns.map((name, i) => {
      const head = button("cell link", visible(name) + " ×", "Remove this column", () => toggle("column", name))
      head.style.width = `var(--column${i})`
      return head
    }), make("span", "text", "message")])
  return records.map(r => Object.assign(line(r, options), {day: day(r.time)}))
}

// dates puts the date above each line that is of another day than the one before, or than today.
function dates() {
  for (const e of lines.querySelectorAll(".date")) e.remove()
  let last = day(Date.now())
  for (const e of shownLines()) {
    if (e.day !== last) e.before(make("div", "date", e.day))
    last = e.day
  }
}

function showEnds() {
  const later = total - first - shownLines().length
  $("earlier").hidden = !source && !first
  $("earlier").textContent = source ? "Show the history" : `Show earlier records (${count(first)})`
  $("later").hidden = Boolean(source) || later <= 0
  $("later").textContent = `Show later records (${count(later)})`
}

// read asks for the page of matches that ends before a position, or for the last.
function read(before, {show, quiet, fail}) {
  ask(log, `search?${withColumns()}&limit=${page}` + (before ? "&before=" + before : ""), {quiet, show: found => {
    total = found.total
    show(found)
    showEnds()
    note("live-note", [counted(total, "record"), ...found.notes].join(" · "), found.notes.length)
  }, fail: text => {
    note("live-note", "")
    problem(text)
    fail?.()
  }})
}

// search shows the last matches, or the first, and hands on their chart.
export function search({atStart, charted}) {
  source?.close()
  source = undefined
  showMode()
  problem("")
  note("live-note", "Searching ...")
  read(atStart && page, {show: found => {
    first = found.earlier
    lines.replaceChildren(...total ? render(found.records, true) : [make("p", "empty", ["No record matches.", ...found.notes].join("\n"))])
    dates()
    showEnds()
    stuck = !atStart
    log.scrollTop = atStart ? 0 : log.scrollHeight
    charted?.(found.chart)
  }, fail: () => {
    first = total = 0
    lines.replaceChildren()
    showEnds()
    charted?.()
  }})
}

// extend adds the page before the lines or the one behind them, and takes lines from the other end. What is in sight stays put.
function extend(earlier) {
  const end = first + shownLines().length
  if (source || log.request || (earlier ? !first : end >= total)) return
  read(earlier ? first : end + page, {quiet: true, show: found => {
    const old = [...shownLines()], anchor = old.at(earlier ? 0 : -1), top = anchor.getBoundingClientRect().top
    const added = render(earlier ? found.records : found.records.slice(end - found.earlier)), excess = Math.max(0, old.length + added.length - keep)
    for (const e of earlier ? old.slice(old.length - excess) : old.slice(0, excess)) e.remove()
    lines[earlier ? "prepend" : "append"](...added)
    first = earlier ? found.earlier : first + excess
    stuck = false
    dates()
    showEnds()
    log.scrollTop += anchor.getBoundingClientRect().top - top
  }})
}

export function listen() {
  cancel(log)
  source?.close()
  paused = false
  const stream = source = new EventSource("live?" + withColumns())
  let anew
  showMode()
  stream.onopen = () => { // each connection begins with the newest records
    lines.replaceChildren()
    anew = stuck = true
    showEnds()
    problem("")
    note("live-note", "live")
  }
  stream.onmessage = message => {
    const {missed, records, skipped: before} = JSON.parse(message.data), skipped = !anew && before // at first those are only older
    if (missed) lines.append(make("div", "note", `-- ${missed} --`))
    if (skipped) lines.append(make("div", "note", `-- ${count(skipped)} records skipped: too many for the live tail --`))
    if (missed || skipped) note("live-note", "live · records are skipped at the lines with --; narrow the search, or show the history")
    lines.append(...render(records, anew))
    anew = false
    while (lines.childElementCount > keepLive) lines.firstElementChild.remove()
    dates()
    scrollToEnd()
  }
  stream.onerror = async () => {
    const refused = await refusal(stream)
    if (stream !== source) return
    if (refused) lines.replaceChildren()
    problem(refused)
    note("live-note", refused ? "" : "reconnecting ...")
  }
}

export function pause() {
  if (!isFollowing()) return
  paused = true
  source.close()
  showMode()
  note("live-note", "paused")
}

function showMode() {
  $("pause").textContent = !source ? "Live" : paused ? "Resume" : "Pause"
  $("pause").className = isFollowing() ? "following" : ""
}

// tend closes the live tail of a tab that nobody sees, and opens it again where the browser has given up.
export function tend() {
  if (document.hidden) source?.close()
  else if (isFollowing() && source.readyState === EventSource.CLOSED) listen()
}

// jump goes to the first or the last record.
export function jump(toStart) {
  if (source && toStart) pause()
  if (!source && !$(toStart ? "earlier" : "later").hidden) return search({atStart: toStart})
  log.scrollTop = toStart ? 0 : log.scrollHeight
}

$("pause").onclick = () => isFollowing() ? pause() : source ? listen() : go(() => {
  for (const key of ["since", "until", "job", "inrun"]) state.delete(key)
  state.set("mode", "live")
})
$("earlier").onclick = () => source ? go(() => state.set("mode", "history")) : extend(true)
$("later").onclick = () => extend(false)
log.onmousedown = pause // or the line is gone before the click ends
log.onscroll = () => {
  const below = log.scrollHeight - log.scrollTop - log.clientHeight, up = log.scrollTop < scrolled
  scrolled = log.scrollTop
  if (log.clientHeight !== height) return // not the user's doing
  stuck = below < 4 || stuck && !up
  if (!stuck) pause()
  if (up ? scrolled < 600 : below < 600) extend(up)
}
new ResizeObserver(() => {
  height = log.clientHeight
  if (stuck) scrollToEnd()
}).observe(log)
