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
const plural = (n, noun) => noun + (n === 1 ? "" : "s")

// All times are UTC, as in the log's files.
const iso = time => new Date(time).toISOString()
const today = time => iso(time).slice(0, 10) === iso(Date.now()).slice(0, 10)
const clock = (time, end = 19, first = time) => iso(time).slice(today(time) && today(first) ? 11 : 0, end).replace("T", " ")

// visible escapes what could hide or reverse the text around it.
const visible = text => text.replace(/[\p{Cc}\p{Cf}]/gu, c => "\\u" + c.codePointAt(0).toString(16).padStart(4, "0"))

function note(id, text, problem) {
  $(id).textContent = text
  $(id).className = problem ? "problem" : ""
}

// ask gets JSON for an element, and cancels what was asked for it before.
async function ask(element, url, show, fail) {
  cancel(element)
  const {signal} = element.request = new AbortController()
  element.ariaBusy = true
  try {
    const response = await fetch(url, {signal})
    if (!response.ok) throw new Error(await response.text())
    show(await response.json())
  } catch (error) {
    if (signal.aborted) return
    fail(error instanceof TypeError ? 'No answer. "collector serve" shows the log of a program that has ended.' : error.message.trim())
  }
  if (!signal.aborted) cancel(element) // otherwise a newer request has the element
}

function cancel(element) {
  element.request?.abort()
  element.ariaBusy = false
}

// refusal returns why the server has closed a stream, which an EventSource does not say; "" if it was not our server.
async function refusal(stream) {
  const response = stream.readyState === EventSource.CLOSED && await fetch(stream.url).catch(() => false)
  if (!response) return ""
  if (!response.ok && response.headers.get("Content-Type")?.startsWith("text/plain")) return (await response.text()).trim()
  response.body?.cancel()
  return ""
}

function size(bytes) {
  const units = ["B", "kB", "MB", "GB", "TB"]
  let i = 0
  while (bytes >= 1000 && i < units.length - 1) { bytes /= 1000; i++ }
  return (i && bytes < 10 ? bytes.toFixed(1) : Math.round(bytes)) + " " + units[i]
}

function span(seconds) {
  if (seconds < 100) return Math.max(0, Math.round(seconds)) + " s"
  if (seconds < 3600) return Math.round(seconds / 60) + " min"
  if (seconds < 10800) return Math.floor(seconds / 3600) + " h " + Math.floor(seconds % 3600 / 60) + " min"
  if (seconds < 172800) return Math.round(seconds / 3600) + " h"
  return Math.round(seconds / 86400) + " days"
}

const delay = ns => ns < 1e9 ? ns / 1e6 + " ms" : span(ns / 1e9)

function ago(time, now) {
  const seconds = (now - Date.parse(time)) / 1000
  return time.startsWith("0001") ? "-" : seconds < 3 ? "now" : span(seconds) + " ago"
}

const kind = level => ({trace: "debug", debug: "debug", info: "info", warn: "warn"})[level] || "error"

// Everything but the live log, once a second.

let view, latest, heard = Date.now(), refused = "", order = ""

function watch() {
  view?.close()
  view = new EventSource("view?sort=" + order)
  view.onerror = async () => { refused = await refusal(view) }
  view.onmessage = message => {
    heard = Date.now()
    const first = !latest
    latest = JSON.parse(message.data)
    if (first && latest.finished) {
      defaultMode = "history"
      refresh()
    }
    show(latest)
  }
}

// A page that hears nothing must not go on saying that all is well. A browser gives up after an error of a proxy; we don't.
setInterval(() => {
  if (document.hidden) return
  if (Date.now() - heard > 4000) {
    document.body.className = "stale"
    verdict(false, refused || `No answer since ${clock(heard)} UTC: the program has ended, or cannot be reached`)
  }
  if (view.readyState === EventSource.CLOSED) watch()
  if (following() && source.readyState === EventSource.CLOSED) listen()
}, 2000)

// A tab that nobody sees costs the writer nothing.
document.onvisibilitychange = () => {
  if (document.hidden) { view.close(); source?.close(); return }
  if (!document.body.className) heard = Date.now()
  watch()
  if (following()) listen()
}

function verdict(ok, text) {
  $("verdict").className = ok ? "good" : "bad"
  if ($("verdict").textContent !== text) $("verdict").textContent = text
}

function show(v) {
  const now = Date.parse(v.now), b = text => make("b", "", text)
  document.body.className = ""
  verdict(v.ok, v.verdict)
  const numbers = v.finished ? [[b(count(v.all_workers)), plural(v.all_workers, " worker")],
    [b(count(v.written)), plural(v.written, " record")], [b(count(v.errors)), plural(v.errors, " error")]] : Date.parse(v.started) < 0 ? [] : [
    [b(count(v.connected)), plural(v.connected, " worker")], [b(rate(v.rate)), " records/s"], [b(count(v.written)), " written"],
    ...v.most ? [[b(delay(v.half)), ` from call to file (99 %: ${delay(v.most)})`]] : [],
    [b(count(v.dropped)), " dropped"], [b(count(v.lost)), " lost"], ["running for ", b(span((now - Date.parse(v.started)) / 1000))]]
  $("numbers").replaceChildren(...numbers.flatMap((parts, i) => [i ? " · " : "", make("span", "", ...parts)]))
  $("missed").textContent = v.missed
  if (!inHistory()) {
    const width = v.slot * 1000
    $("span").textContent = `per second, unfiltered, last ${v.slot === 1 ? "90 seconds" : "15 minutes"} · UTC · drag to zoom`
    chartLevels({from: (Math.floor(now / width) + 1 - v.chart.length) * width, width, levels: v.chart}, v.slot)
  }
  $("groups-note").textContent = (v.all_groups > v.groups.length ? `the newest ${v.groups.length} of ${count(v.all_groups)} groups`
    : v.groups.length ? "the newest first" : v.missed || !v.ok ? "none among the records read" : "nothing")
    + (v.since ? ` · since ${clock(v.since, 16)} UTC` : "")
  showGroups(v.groups, now)
  showWorkers(v, now)
  $("free").textContent = [v.free && size(v.free) + " free on the disk", v.files.length > 50 && `the largest 50 of ${v.files.length}`].filter(Boolean).join(", ")
  $("files").replaceChildren(...v.files.slice(0, 50).map(f => make("p", "", b(f.name),
    make("small", "", size(f.size) + (f.rotated ? `, and ${f.rotated} rotated: ${size(f.total)} in all` : "")))))
}

function showWorkers({workers, all_workers: all, finished}, now) {
  if ($("workers").matches(":active")) return
  $("workers-note").textContent = [all > workers.length && `${workers.length} of ${count(all)}`, !order && "failed ones first"].filter(Boolean).join(", ")
  $("table").classList.toggle("losses", workers.some(w => w.dropped || w.lost) || /dropped|lost/.test(order))
  $("table").classList.toggle("finished", finished)
  const bad = (n, className = "") => make("td", className + (n ? " error" : ""), count(n))
  $("workers").replaceChildren(...workers.map(w => make("tr", "",
    make("td", "", w.failure ? make("span", "new", w.failure) : "",
      make("b", "", pick({text: visible(w.name), where: "worker=" + JSON.stringify(w.name)})), " ", make("small", "", visible(w.app))),
    make("td", "running", rate(w.rate)), make("td", "stored", count(w.records)), bad(w.errors), bad(w.dropped, "loss"), bad(w.lost, "loss"),
    make("td", "running", w.buffer + " %"), make("td", "", ago(w.seen, now)))))
}

// A column's head sorts, reverses, and returns to the failed ones first. The server sorts: it knows more workers than it sends.
$("table").tHead.onclick = ({target}) => {
  const key = target.dataset.sort
  if (!key) return
  order = order === key ? "-" + key : order === "-" + key ? "" : key
  for (const th of $("table").querySelectorAll("th")) th.ariaSort = null
  if (order) target.parentNode.ariaSort = (order === key) === (key === "name") ? "ascending" : "descending"
  watch()
}

function showGroups(groups, now) {
  if ($("around").open || $("groups").matches(":active")) return // a button that is replaced loses its focus and its click
  const end = latest.finished ? Math.max(...groups.map(g => Date.parse(g.last))) : now
  const focused = document.activeElement.dataset && document.activeElement.dataset.group
  $("groups").replaceChildren(...groups.map(g => {
    const text = make("p", "", ...visible(g.text).split("#").flatMap((part, i) => i ? [make("b", "", "#"), part] : [part]))
    if (!latest.finished && now - Date.parse(g.since) < 300000) text.prepend(make("span", "new", Date.parse(g.since) - Date.parse(g.first) >= 3600000 ? "BACK" : "NEW"))
    const workers = g.workers.length > 3 ? g.workers.length + (g.workers.length < 50 ? " workers" : "+ workers") : g.workers.sort().join(", ")
    const when = [...new Set([ago(g.first, now), ago(g.last, now)])].join(" to ")
    const bars = draw("svg", {viewBox: "0 0 100 24", height: 24, "aria-hidden": "true"})
    const highest = Math.max(1, ...g.bars)
    const since = Math.floor((end - Date.parse(g.last)) / 30000) // the last bar is that of the last record
    g.bars.forEach((n, i) => {
      i -= since
      const h = n && 3 + 21 * n / highest
      if (n && i >= 0) bars.append(draw("rect", {x: i * 100 / g.bars.length, y: 24 - h, width: 70 / g.bars.length, height: h}))
    })
    const b = make("button", "group " + kind(g.level), make("strong", "", g.count < 10000 ? count(g.count) : g.count.toLocaleString("en", {notation: "compact"})),
      make("div", "", text, make("small", "", ...[g.logger, g.type, g.status && "status " + g.status, g.where, g.cause && "caused by " + g.cause, workers].filter(Boolean)
        .flatMap(name => [make("bdi", "", visible(name)), " · "]), when)), bars)
    b.dataset.group = g.id
    b.title = g.example
    b.onclick = () => around({run: g.run, seq: String(g.seq), time: g.last})
    return b
  }))
  if (focused) document.querySelector(`[data-group="${CSS.escape(focused)}"]`)?.focus({preventScroll: true})
}

// Charts over time.

// nice returns the next round number that has a round half.
function nice(n) {
  const power = 10 ** Math.floor(Math.log10(n))
  return n > 0 ? [1, 2, 3, 4, 6, 8, 10].find(f => f * power >= n) * power : 0
}

const short = n => n.toLocaleString("en", {notation: "compact", maximumSignificantDigits: 3})
const interval = ms => [[864e5, "d"], [36e5, "h"], [6e4, "min"], [1e3, "s"], [1, "ms"]].filter(([n]) => ms >= n).map(([n, unit]) => ms / n + " " + unit)[0]

// axes returns an empty chart from one time to another, and its scales. Dragging over it zooms, to whole steps.
function axes(width, {from, to, step, low, high}) {
  const height = 140, left = 46, bottom = 118, top = 8
  low = -nice(-low) || 0
  high = nice(high) || (low ? 0 : 1)
  const x = time => left + (time - from) / (to - from) * (width - left), y = n => bottom - (n - low) / (high - low) * (bottom - top)
  const svg = draw("svg", {height, viewBox: `0 0 ${width} ${height}`})
  for (const n of [low, (low + high) / 2, high]) {
    svg.append(draw("line", {x1: left, x2: width, y1: y(n), y2: y(n)}), draw("text", {x: left - 8, y: y(n) + 4, "text-anchor": "end"}, short(n)))
  }
  for (const part of width < 600 ? [0, 1] : [0, 1 / 3, 2 / 3, 1]) {
    const time = from + part * (to - from), anchor = part === 0 ? "start" : part === 1 ? "end" : "middle"
    svg.append(draw("text", {x: x(time), y: height - 5, "text-anchor": anchor}, clock(time, to - from < 2e4 ? 23 : to - from < 36e5 ? 19 : 16, from)))
  }
  const stepAt = ({clientX}) => {
    const part = (new DOMPoint(clientX, 0).matrixTransform(svg.getScreenCTM().inverse()).x - left) / (width - left)
    return Math.min(to - step, from + Math.floor(Math.max(0, part) * (to - from) / step) * step)
  }
  svg.onpointerdown = down => {
    if (down.button) return
    const selection = svg.appendChild(draw("rect", {class: "selection", y: top, height: bottom - top}))
    const range = event => [Math.min(stepAt(down), stepAt(event)), Math.max(stepAt(down), stepAt(event)) + step]
    svg.setPointerCapture(down.pointerId)
    svg.onpointermove = event => {
      const [since, until] = range(event).map(x)
      selection.setAttribute("x", since)
      selection.setAttribute("width", until - since)
    }
    svg.onpointerup = svg.onpointercancel = event => {
      const [since, until] = range(event).map(iso)
      svg.onpointermove = svg.onpointerup = svg.onpointercancel = null
      selection.remove()
      if (event.type === "pointerup") go(() => { state.set("since", since); state.set("until", until) })
    }
  }
  return {svg, x, y}
}

// chartLevels draws a bar for each step, its levels one upon the other, divided by per.
function chartLevels({from, width: step, levels}, per = 1) {
  if ($("chart").querySelector(".selection")) return // it is being dragged over
  if (!levels.length) return $("chart").replaceChildren()
  const high = Math.max(2, ...levels.map(bar => bar.reduce((a, b) => a + b) / per))
  const {svg, x, y} = axes($("chart").clientWidth, {from, to: from + levels.length * step, step, low: 0, high})
  const room = x(step) - x(0)
  levels.forEach((bar, i) => {
    let top = y(0)
    bar.forEach((n, level) => {
      if (!n) return
      const name = ["debug", "info", "warn", "error"][level], time = from + i * step
      const height = Math.max(y(0) - y(n / per), level > 1 ? 2 : .5) // one error among thousands of records can be seen
      top -= height
      svg.appendChild(draw("rect", {class: name, x: x(time), y: top, width: Math.max(room * .8, room - 1.5), height}))
        .append(draw("title", {}, `${clock(time)}: ${count(n)} ${name}`))
    })
  })
  $("chart").replaceChildren(svg)
}

// Filters, query and the open record stand in the page's address, so that it can be shared and Back undoes a zoom.

const filters = $("filters"), live = $("live")
const filterKeys = ["level", "text", "worker", "logger", "where", "since", "until", "app", "grep", "job"], queryKeys = ["func", "by", "every"]
const recordKeys = ["run", "seq", "time"]
let state, defaultMode = "live"

const parameters = (...keys) => new URLSearchParams([...state].filter(([key]) => keys.flat().includes(key)))
const inHistory = () => ["since", "until", "job"].some(key => state.has(key)) || (state.get("mode") || defaultMode) === "history"
const writeAddress = (how = "replaceState") => history[how](null, "", location.pathname + location.search + (state.size ? "#" + state : ""))
const take = ({name, value}) => name && (value.trim() ? state.set(name, value) : state.delete(name))

function readAddress() {
  state = new URLSearchParams(location.hash.slice(1))
  for (const e of [...filters.elements, ...$("query").elements]) if (e.name) e.value = state.get(e.name) || ""
  refresh()
  if (state.has("seq")) around(Object.fromEntries(state))
  else $("around").close()
}

// go changes the state, as a step in the browser's history.
function go(change) {
  clearTimeout(typing)
  change()
  for (const key of recordKeys) state.delete(key)
  writeAddress("pushState")
  readAddress()
}

function refresh() {
  const chip = (text, remove) => Object.assign(make("button", "", visible(text)), {title: "Remove this filter", onclick: () => go(remove)})
  $("chips").replaceChildren(...[...parameters("where", "app", "grep", "job")].map(([key, value]) =>
    chip(key === "where" ? value : `${key}: ${value}`, () => state.delete(key, value))))
  if (state.has("since") || state.has("until")) {
    const range = [...parameters("since", "until")].flat().join(" ").replaceAll(".000Z", "Z")
    $("chips").append(chip(range, () => { state.delete("since"); state.delete("until"); state.set("mode", "history") }))
  }
  if (inHistory()) search()
  else pause(false)
  runQuery()
}

// pick returns a text that adds its condition to the filters when it is clicked.
function pick({text, where}) {
  if (!where) return text
  const e = make("span", "pick", text)
  e.title = "Show only " + visible(where)
  e.onclick = event => {
    event.stopPropagation()
    if (!String(getSelection())) go(() => state.has("where", where) || state.append("where", where))
  }
  return e
}

// The query.

function runQuery() {
  const result = $("result")
  cancel(result)
  note("query-note", "")
  if (!parameters(queryKeys).size) return result.replaceChildren()
  note("query-note", "Reading ...")
  ask(result, "query?" + parameters(filterKeys, queryKeys), table => {
    result.replaceChildren(...!table.rows.length ? [make("p", "note", "No record matches.")] : table.every ? chartSeries(table) : chartRows(table))
    note("query-note", table.notes.join("; "))
  }, problem => {
    result.replaceChildren()
    note("query-note", problem, true)
  })
}

const value = cell => cell.text ? Number(cell.text) : NaN
const rounded = cell => cell.text.includes(".") && isFinite(cell.text) ? value(cell).toLocaleString("en",
  {maximumSignificantDigits: 4, maximumFractionDigits: 2, roundingPriority: "morePrecision", useGrouping: false}) : cell.text || "-"

// chartRows draws a table with a bar for the first function.
function chartRows({columns, keys, rows}) {
  const values = rows.map(row => value(row[keys]) || 0), low = Math.min(0, ...values), range = Math.max(0, ...values) - low || 1
  const body = rows.map((row, i) => {
    const bar = draw("svg", {height: 12, "aria-hidden": "true"}), n = values[i]
    bar.append(draw("rect", {class: n < 0 ? "s1" : "s0", x: (Math.min(0, n) - low) / range * 100 + "%", width: Math.abs(n) / range * 100 + "%", height: 12}))
    return make("tr", "", ...row.map((cell, c) => c < keys ? make("td", "key", pick(cell) || "-") : make("td", "", rounded(cell))), make("td", "bar", keys ? bar : ""))
  })
  const head = make("tr", "", ...columns.map((name, c) => make("th", c < keys ? "key" : "", name)), make("th"))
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
  const series = [...all.values()].sort((a, b) => b.weight - a.weight).slice(0, most).sort((a, b) => a.name.localeCompare(b.name, "en", {numeric: true}))
  const extreme = (f, key) => f(...series.map(s => f(...s.points.map(p => p[key]))))
  const {svg, x, y} = axes($("result").clientWidth,
    {from: extreme(Math.min, "time"), to: extreme(Math.max, "time") + every, step: every, low: extreme(Math.min, "n"), high: extreme(Math.max, "n")})
  series.forEach(({name, points}, s) => {
    const joined = i => points[i]?.time - points[i - 1]?.time <= every
    svg.append(draw("path", {class: "s" + s, d: points.map((p, i) => `${joined(i) ? "L" : "M"}${x(p.time + every / 2)} ${y(p.n)}`).join("")}))
    for (const p of points.filter((_, i) => points.length <= 100 || !joined(i) && !joined(i + 1))) {
      svg.appendChild(draw("circle", {class: "s" + s, cx: x(p.time + every / 2), cy: y(p.n), r: 2})).append(draw("title", {}, `${clock(p.time)} ${name}: ${p.text}`))
    }
  })
  return [make("div", "chart", svg), make("ul", "legend", ...series.map(({name}, s) => make("li", "s" + s, name)))]
}

// The records: a search of the history, or the live tail.

const keep = 500 // lines of the live tail
const hint = "click a line for its context, a field to filter by it"
let source, paused = false

const following = () => source && !paused

// search shows the last matches or, with before, puts earlier ones above those that are shown.
function search(before) {
  source?.close()
  source = undefined
  $("pause").textContent = "Live"
  note("live-note", "Searching ...")
  ask(live, "search?" + parameters(filterKeys) + (before ? "&before=" + before : ""), found => {
    const below = before ? live.scrollHeight - live.scrollTop : 0
    const earlier = Object.assign(make("button", "", `Show earlier records (${count(found.earlier)})`), {onclick: () => search(found.earlier)})
    live.replaceChildren(found.earlier ? earlier : "", ...found.records.map(line), ...before ? live.querySelectorAll(".line") : [])
    live.scrollTop = live.scrollHeight - below
    note("live-note", [count(found.total) + plural(found.total, " record"), ...found.notes.length ? found.notes : found.total ? [hint] : []].join(" · "), found.notes.length)
    $("span").textContent = found.total ? `that match, per ${interval(found.chart.width)} · UTC · drag to zoom` : ""
    chartLevels(found.chart)
  }, problem => {
    for (const e of [live, $("chart"), $("span")]) e.replaceChildren()
    note("live-note", problem, true)
  })
}

function listen() {
  cancel(live)
  source?.close()
  const stream = source = new EventSource("live?" + parameters(filterKeys))
  stream.onopen = () => { // each connection begins with the newest records
    live.replaceChildren()
    note("live-note", "live · " + hint)
  }
  stream.onmessage = message => add(JSON.parse(message.data))
  stream.onerror = async () => {
    const problem = await refusal(stream)
    if (stream === source) note("live-note", problem || "reconnecting ...", problem)
  }
}

function pause(on) {
  if (on && !source) return
  paused = on
  $("pause").textContent = on ? "Resume" : "Pause"
  if (!on) return listen()
  source.close()
  note("live-note", "paused · " + hint)
}

function add(message) {
  const atEnd = live.scrollTop + live.clientHeight > live.scrollHeight - 30
  if (message.missed) live.append(make("div", "note", `-- ${message.missed} --`))
  if (message.skipped) live.append(make("div", "note", `-- ${count(message.skipped)} records skipped: too many for the live tail --`))
  live.append(...message.records.map(line))
  while (live.childElementCount > keep) live.firstElementChild.remove()
  if (atEnd) live.scrollTop = live.scrollHeight
  if (message.missed || message.skipped) note("live-note", "live · records are skipped at the lines with --; set a filter, or search the history")
}

function line(r) {
  const time = make("time", "", clock(r.time, 23)), [logger, worker, message, ...fields] = r.parts.map(pick)
  time.title = r.time
  const e = make("div", r.match ? "line here" : "line", time, " ", make("b", kind(r.level), r.level.toUpperCase()), " ",
    logger, "[", worker, "] ", message, make("span", "fields", ...fields.flatMap(field => [" ", field])))
  if (r.stack) e.append(make("span", "stack", r.stack))
  e.tabIndex = -1
  e.onclick = () => { if (!String(getSelection())) around(r) }
  return e
}

// choose moves through the lines of a log with the arrow keys; enter opens one.
function choose(event) {
  const lines = [...event.currentTarget.querySelectorAll(".line")], at = lines.indexOf(document.activeElement)
  const step = {ArrowUp: -1, ArrowDown: 1}[event.key]
  if (!step && (event.key !== "Enter" || at < 0)) return
  event.preventDefault()
  if (!step) return lines[at]?.click()
  if (event.currentTarget === live) pause(true)
  lines[at < 0 ? lines.length - 1 : at + step]?.focus()
}

function around(record) {
  const log = $("around-log"), say = text => log.replaceChildren(make("p", "note", text))
  for (const key of recordKeys) state.set(key, record[key])
  writeAddress()
  say("Searching ...")
  if (!$("around").open) $("around").showModal()
  log.focus() // not the button: the key that has opened the dialog would close it
  ask(log, "around?" + parameters(recordKeys), lines => {
    if (!lines.length) return say("This record is no longer in the log files.")
    log.replaceChildren(...lines.map(line))
    log.querySelector(".here")?.focus()
  }, say)
}

// Times and conditions apply with Enter: half of one is an error.
let typing
filters.oninput = ({target}) => {
  if (["", "since", "until"].includes(target.name)) return
  take(target)
  clearTimeout(typing)
  typing = setTimeout(() => { writeAddress(); refresh() }, 300)
}
filters.onsubmit = $("query").onsubmit = event => {
  event.preventDefault()
  go(() => {
    for (const e of [...filters.elements, ...event.target.elements]) take(e)
    if ($("where").value.trim()) state.append("where", $("where").value.trim())
    $("where").value = ""
    if (event.target === filters) state.set("mode", "history")
    else if (!state.has("func")) state.set("func", "count")
  })
}
$("pause").onclick = () => source ? pause(!paused) : go(() => {
  for (const key of ["since", "until", "job"]) state.delete(key)
  state.set("mode", "live")
})
$("around").onclose = () => {
  if ($("around").open) return
  for (const key of recordKeys) state.delete(key)
  writeAddress()
}
live.onkeydown = $("around-log").onkeydown = choose
live.onmousedown = () => pause(true) // or the line is gone before the click ends
onhashchange = readAddress
readAddress()
watch()
