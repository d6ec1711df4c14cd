// Whatever a record says becomes text here, never HTML: make() sets textContent, and nothing sets innerHTML.
"use strict"

const $ = id => document.getElementById(id)

// make returns an element with a class, and texts or elements in it.
function make(name, className, ...content) {
  const e = document.createElement(name)
  if (className) e.className = className
  e.append(...content)
  return e
}

function draw(name, attributes, text) {
  const e = document.createElementNS("http://www.w3.org/2000/svg", name)
  for (const key in attributes) e.setAttribute(key, attributes[key])
  if (text !== undefined) e.textContent = text
  return e
}

const count = n => Math.round(n).toLocaleString("en")
const rate = n => n > 0 && n < 10 ? n.toFixed(1) : count(n)
const clock = time => new Date(time).toTimeString().slice(0, 8)

function size(bytes) {
  const units = ["B", "kB", "MB", "GB", "TB"]
  let i = 0
  while (bytes >= 1000 && i < units.length - 1) { bytes /= 1000; i++ }
  return (i && bytes < 10 ? bytes.toFixed(1) : Math.round(bytes)) + " " + units[i]
}

function span(seconds) {
  if (seconds < 100) return Math.max(0, Math.round(seconds)) + " s"
  if (seconds < 3600) return Math.round(seconds / 60) + " min"
  if (seconds < 172800) return Math.floor(seconds / 3600) + " h " + Math.floor(seconds % 3600 / 60) + " min"
  return Math.round(seconds / 86400) + " days"
}

const delay = ns => ns < 1e9 ? ns / 1e6 + " ms" : span(ns / 1e9)

function ago(time, now) {
  const seconds = (now - Date.parse(time)) / 1000
  return seconds < 3 ? "now" : span(seconds) + " ago"
}

const kind = level => ({trace: "debug", debug: "debug", info: "info", warn: "warn"})[level] || "error"

// Everything but the live log, once a second.

let view, heard = Date.now()

function watch() {
  view?.close()
  view = new EventSource("view")
  view.onmessage = message => {
    heard = Date.now()
    show(JSON.parse(message.data))
  }
}

// A page that hears nothing must not go on saying that all is well. A browser gives up after an error of a proxy; we don't.
setInterval(() => {
  if (document.hidden) return
  if (Date.now() - heard > 4000) {
    document.body.className = "stale"
    verdict(false, `No answer since ${clock(heard)}: the program has ended, or cannot be reached`)
  }
  if (view.readyState === EventSource.CLOSED) watch()
  if (!paused && source.readyState === EventSource.CLOSED) listen()
}, 2000)

// A tab that nobody sees costs the writer nothing.
document.onvisibilitychange = () => {
  if (document.hidden) { view.close(); source.close(); return }
  if (!document.body.className) heard = Date.now()
  watch()
  if (!paused) listen()
}

function verdict(ok, text) {
  $("verdict").className = ok ? "good" : "bad"
  if ($("verdict").textContent !== text) $("verdict").textContent = text
}

function show(v) {
  const now = Date.parse(v.now), b = text => make("b", "", text)
  document.body.className = ""
  verdict(v.ok, v.verdict)
  const numbers = Date.parse(v.started) < 0 ? [] : [
    [b(count(v.active)), v.active === 1 ? " worker" : " workers"], [b(rate(v.rate)), " records/s"], [b(count(v.written)), " written"],
    ...v.most ? [[b(delay(v.half)), ` from call to file (99 %: ${delay(v.most)})`]] : [],
    [b(count(v.dropped)), " dropped"], [b(count(v.lost)), " lost"], ["running for ", b(span((now - Date.parse(v.started)) / 1000))]]
  $("numbers").replaceChildren(...numbers.flatMap((parts, i) => [i ? " · " : "", make("span", "", ...parts)]))
  $("missed").textContent = v.missed
  $("span").textContent = v.slot === 1 ? "last 90 seconds" : "last 15 minutes"
  chart(v.chart, v.slot)
  $("groups-note").textContent = v.all_groups > v.groups.length ? `the newest ${v.groups.length} of ${count(v.all_groups)} groups`
    : v.groups.length ? "the newest first" : v.missed ? "" : "nothing"
  showGroups(v.groups, now)
  showWorkers(v.workers, now)
  $("free").textContent = [v.free && size(v.free) + " free on the disk", v.files.length > 50 && `the largest 50 of ${v.files.length}`].filter(Boolean).join(", ")
  $("files").replaceChildren(...v.files.slice(0, 50).map(f => make("p", "", b(f.name),
    make("small", "", size(f.size) + (f.rotated ? `, and ${f.rotated} rotated: ${size(f.total)} in all` : "")))))
}

function showWorkers(workers, now) {
  $("workers-note").textContent = workers.length > 100 ? "the 100 that logged last" : ""
  $("table").className = workers.some(w => w.dropped || w.lost) ? "losses" : ""
  const newest = [...workers].sort((a, b) => Date.parse(b.seen) - Date.parse(a.seen)).slice(0, 100)
  const bad = (n, className = "") => make("td", className + (n ? " error" : ""), count(n))
  $("workers").replaceChildren(...workers.filter(w => newest.includes(w)).map(w => make("tr", "",
    make("td", "", make("b", "", make("bdi", "", w.name)), " ", make("small", "", w.app)), make("td", "", rate(w.rate)),
    bad(w.errors), bad(w.dropped, "loss"), bad(w.lost, "loss"), make("td", "", w.buffer + " %"), make("td", "", ago(w.seen, now)))))
}

// chart draws a bar for each slot, its levels one upon the other.
function chart(slots, seconds) {
  const width = $("chart").clientWidth, height = 140, left = 44, bottom = 22, top = 8
  const sums = slots.map(levels => levels.reduce((a, b) => a + b) / seconds)
  const highest = nice(Math.max(1, ...sums)), step = (width - left) / slots.length, scale = (height - bottom - top) / highest
  const svg = draw("svg", {height, viewBox: `0 0 ${width} ${height}`})
  for (const part of [0, .5, 1]) {
    const y = height - bottom - part * highest * scale
    svg.append(draw("line", {x1: left, x2: width, y1: y, y2: y}),
      draw("text", {x: left - 8, y: y + 4, "text-anchor": "end"}, short(part * highest)))
  }
  slots.forEach((levels, i) => {
    let y = height - bottom
    levels.forEach((n, level) => {
      if (!n) return
      const h = Math.max(n / seconds * scale, level > 1 ? 2 : .5) // one error among thousands of records can be seen
      y -= h
      svg.append(draw("rect", {class: ["debug", "info", "warn", "error"][level], x: left + i * step, y, width: Math.max(1, step - 1.5), height: h}))
    })
  })
  const all = slots.length * seconds
  for (const part of [0, 1 / 3, 2 / 3, 1]) {
    svg.append(draw("text", {x: left + part * (width - left), y: height - 5, "text-anchor": part === 0 ? "start" : part === 1 ? "end" : "middle"},
      part === 1 ? "now" : span(all * (1 - part)) + " ago"))
  }
  $("chart").replaceChildren(svg)
}

// nice returns the next round number that has a round half.
function nice(n) {
  const power = 10 ** Math.floor(Math.log10(n))
  return [1, 2, 3, 4, 6, 8, 10].find(f => f * power >= n) * power
}

const short = n => n >= 1e6 ? n / 1e6 + "M" : n >= 1000 ? n / 1000 + "k" : String(n)

function showGroups(groups, now) {
  if ($("around").open || $("groups").matches(":active")) return // a button that is replaced loses its focus and its click
  const focused = document.activeElement.dataset && document.activeElement.dataset.group
  $("groups").replaceChildren(...groups.map(g => {
    const text = make("p", "", ...g.text.split("#").flatMap((part, i) => i ? [make("b", "", "#"), part] : [part]))
    if (now - Date.parse(g.since) < 300000) text.prepend(make("span", "new", Date.parse(g.since) - Date.parse(g.first) >= 3600000 ? "BACK" : "NEW"))
    const workers = g.workers.length > 3 ? g.workers.length + (g.workers.length < 50 ? " workers" : "+ workers") : g.workers.sort().join(", ")
    const when = [...new Set([ago(g.first, now), ago(g.last, now)])].join(" to ")
    const bars = draw("svg", {viewBox: "0 0 100 24", height: 24, "aria-hidden": "true"})
    const highest = Math.max(1, ...g.bars)
    const since = Math.floor((now - Date.parse(g.last)) / 30000) // the last bar is that of the last record
    g.bars.forEach((n, i) => {
      i -= since
      const h = n && 3 + 21 * n / highest
      if (n && i >= 0) bars.append(draw("rect", {x: i * 100 / g.bars.length, y: 24 - h, width: 70 / g.bars.length, height: h}))
    })
    const b = make("button", "group " + kind(g.level), make("strong", "", g.count < 10000 ? count(g.count) : g.count.toLocaleString("en", {notation: "compact"})),
      make("div", "", text, make("small", "", ...[g.logger, g.type, workers].filter(Boolean).flatMap(name => [make("bdi", "", name), " · "]), when)), bars)
    b.dataset.group = g.id
    b.title = g.example
    b.onclick = () => around({run: g.run, seq: String(g.seq), time: g.last})
    return b
  }))
  if (focused) document.querySelector(`[data-group="${CSS.escape(focused)}"]`)?.focus({preventScroll: true})
}

// The live log. The filters and the record that is open stand in the page's address, so that it can be shared.

const filters = $("filters"), live = $("live")
const keep = 500 // lines
let source, paused = false, opened // the record in the dialog

const given = () => [...new FormData(filters)].filter(([, value]) => value)

function writeAddress() {
  const all = new URLSearchParams([...given(), ...Object.entries(opened || {})])
  history.replaceState(null, "", location.pathname + location.search + (all.size ? "#" + all : ""))
}

function readAddress() {
  const all = new URLSearchParams(location.hash.slice(1))
  for (const e of filters.elements) if (e.name) e.value = all.get(e.name) || ""
  pause(false)
  if (all.has("seq")) around(Object.fromEntries(all))
}

function listen() {
  source?.close()
  source = new EventSource("live?" + new URLSearchParams(given()))
  source.onopen = () => { // each connection begins with the newest records
    live.replaceChildren()
    $("live-note").textContent = "click a line, or choose it with the arrow keys, to see what stands around it"
  }
  source.onmessage = message => add(JSON.parse(message.data))
  source.onerror = () => { $("live-note").textContent = source.readyState === EventSource.CLOSED ? "no log to read, or a filter is wrong" : "connecting again ..." }
}

function pause(on) {
  paused = on
  $("pause").textContent = on ? "Go on" : "Pause"
  $("pause").setAttribute("aria-pressed", on)
  if (!on) return listen()
  source.close()
  $("live-note").textContent = "paused"
}

function add(message) {
  const atEnd = live.scrollTop + live.clientHeight > live.scrollHeight - 30
  if (message.missed) live.append(make("div", "note", `-- ${message.missed} --`))
  if (message.skipped) live.append(make("div", "note", `-- ${count(message.skipped)} records are left out: too many to show; set a filter --`))
  live.append(...message.records.map(r => line(r)))
  while (live.childElementCount > keep) live.firstElementChild.remove()
  if (atEnd) live.scrollTop = live.scrollHeight
  if (message.missed || message.skipped) $("live-note").textContent = "some records are left out; the lines with -- say where"
}

function line(r, here) {
  const time = make("time", "", clock(r.time) + new Date(r.time).toISOString().slice(-5, -1))
  time.title = r.time
  const e = make("div", here ? "line here" : "line", time, " ", make("b", kind(r.level), r.level.toUpperCase()), " ", r.text, make("span", "fields", r.fields))
  if (r.stack) e.append(make("span", "stack", r.stack))
  e.tabIndex = -1
  e.onclick = () => { if (!String(getSelection())) around(r) }
  return e
}

// choose moves through the lines of a log with the arrow keys; enter opens one.
function choose(event) {
  const lines = [...event.currentTarget.querySelectorAll(".line")], at = lines.indexOf(document.activeElement)
  const step = {ArrowUp: -1, ArrowDown: 1}[event.key]
  if (!step && event.key !== "Enter") return
  event.preventDefault()
  if (!step) return lines[at]?.click()
  if (event.currentTarget === live) pause(true)
  lines[at < 0 ? lines.length - 1 : at + step]?.focus()
}

async function around({run, seq, time}) {
  const asked = opened = {run, seq, time}, log = $("around-log")
  writeAddress()
  log.replaceChildren(make("p", "note", "Searching ..."))
  if (!$("around").open) $("around").showModal()
  log.focus() // not the button: the key that has opened the dialog would close it
  let lines
  try {
    const answer = await fetch("around?" + new URLSearchParams(asked))
    if (!answer.ok) throw new Error(await answer.text())
    lines = (await answer.json()).map(r => line(r, r.seq === seq))
    if (!lines.length) lines = [make("p", "note", "This record is no longer in the log files.")]
  } catch (error) {
    lines = [make("p", "note", `The log cannot be read (${error.message.trim()}). "collector logs" reads it without the program.`)]
  }
  if (asked !== opened) return
  log.replaceChildren(...lines)
  log.querySelector(".here")?.focus()
}

let typing
filters.oninput = () => { clearTimeout(typing); typing = setTimeout(() => { writeAddress(); pause(false) }, 300) }
filters.onsubmit = event => event.preventDefault()
$("pause").onclick = () => pause(!paused)
$("around").onclose = () => { if (!$("around").open) { opened = undefined; writeAddress() } }
live.onkeydown = $("around-log").onkeydown = choose
live.onmousedown = () => pause(true) // or the line is gone before the click ends
onhashchange = readAddress
watch()
readAddress()
