// Beside the log: error groups, workers and fields.

import {prefixApp, workerName} from "./apps.js"
import {sparkline} from "./chart.js"
import {$, button, make, refill, visible} from "./dom.js"
import {ago, brief, clock, count, counted, cut, kind, natural, rate, short} from "./format.js"
import {narrow, ofWorker, pick, state, toggle, toggleTable} from "./state.js"
import {trouble} from "./timeline.js"

const keyed = (e, key) => { e.dataset.key = key; return e }

// differences returns the texts of messages without the beginning that they share, which would leave no room for the rest.
function differences(messages) {
  const texts = messages.map(m => m.varies && /\p{L}{2}/u.test(m.pattern) ? m.pattern : m.text)
  let shared = texts[0]?.replace(/\S*$/, "")
  while (shared && !texts.every(text => text.startsWith(shared))) shared = shared.replace(/\S*\s$/, "")
  return texts.map(text => shared.length > 12 ? "… " + text.slice(shared.length) : text)
}

// when says how long ago something was in a live log, and when it was in the history.
const when = (time, now, live) => live || time.startsWith("0001") ? ago(time, now) : clock(time)

function markFact({state, at, until}) {
  return state !== "muted" ? "resolved " + clock(at, 16) : until ? "muted until " + clock(until, 16) : "muted forever"
}

// commands shows how to resolve and mute a group. The page cannot do that itself: everyone who may read could silence the alerts.
function commands(id, template) {
  return make("div", "commands", make("small", "", "To resolve or mute it, run on the collector's machine:"),
    ...[`resolve ${id}`, `mute ${id} --for 2h`].map(words => make("code", "", template.replace("COMMAND", words))))
}

function isCopyingCommand() {
  const box = $("groups").querySelector(".chosen + .commands"), {anchorNode, isCollapsed} = getSelection()
  return !isCollapsed && box?.contains(anchorNode) && box.previousSibling.dataset.key === state.get("group")
}

// showGroups lists groups, each with its records over the range of the chart. A click on one calls choose.
export function showGroups(groups, {range, now, live, choose, markCommand}) {
  if (live && isCopyingCommand()) return // a new element would lose the selection
  refill($("groups"), groups.flatMap(g => {
    const chosen = g.id === state.get("group"), messages = g.messages || []
    const title = make("p", "", visible(messages.length > 1 ? g.title.replace(/ \(and (\d+ )?other messages?\)$/, "") : g.title))
    if (g.mark) title.prepend(make("span", "badge " + g.mark.state, g.mark.state.toUpperCase()))
    else if (live && now - Date.parse(g.since) < 300000) title.prepend(make("span", "badge", Date.parse(g.since) - Date.parse(g.first) >= 3600000 ? "BACK" : "NEW"))
    const workers = g.workers.length > 3 ? g.workers.length + (g.workers.length < 50 ? " workers" : "+ workers") : g.workers.sort(natural).join(", ")
    const facts = [when(g.last, now, live), g.mark && markFact(g.mark), g.logger, !g.title.includes(g.type) && g.type, g.status && "status " + g.status, g.where,
      workerName(g.worker_apps?.join() || g.app, workers)]
    const listed = messages.length < 2 ? [] : chosen ? messages : messages.slice(0, 3), texts = differences(listed)
    const rest = listed.length && g.count - listed.reduce((sum, m) => sum + m.count, 0)
    const message = (n, text) => make("span", "message", make("i", "", brief(n) + "×"), make("bdi", "", visible(text)))
    const e = button(`group ${kind(g.level)}${chosen ? " chosen" : ""}`, make("strong", "", g.count < 10000 ? count(g.count) : short(g.count)), g.example, () => choose(g))
    const allEndings = g.endings_with_hosts || g.endings || []
    const endings = allEndings.slice(chosen ? 0 : -3).reverse()
    if (endings.length < allEndings.length) endings.push("…")
    e.append(title, ...endings.map(text => make("bdi", "ending", visible(text))),
      make("small", "", ...facts.filter(Boolean).flatMap((fact, i) => [i ? " · " : "", make("bdi", "", visible(fact))])), sparkline(g.chart, range),
      ...listed.map((m, i) => message(m.count, texts[i])), rest ? message(rest, "other messages") : "")
    e.ariaPressed = chosen
    return [keyed(e, g.id), ...chosen && markCommand ? [commands(g.id, markCommand)] : []]
  }))
}

const maxWorkers = 500
export let order = "" // of the workers: a column, with "-" for the reverse

// sortBy lets a column's head sort, reverse, and return to the default order.
export function sortBy(head) {
  const key = head.dataset.sort
  order = order === key ? "-" + key : order === "-" + key ? "" : key
  for (const th of $("table").querySelectorAll("th")) th.ariaSort = null
  if (order) head.parentNode.ariaSort = (order === key) === (key === "name") ? "ascending" : "descending"
}

function sorted(workers) {
  const key = order.replace("-", ""), value = {"": trouble, name: () => 0, seen: w => Date.parse(w.seen)}[key] || (w => w[key])
  const all = [...workers].sort((a, b) => value(b) - value(a) || natural(a.app, b.app) || natural(a.name, b.name))
  return order.startsWith("-") ? all.reverse() : all
}

// showWorkers keeps the server's default order on a live page, since only the server knows which workers are alive.
export function showWorkers(workers, {all, now, live}) {
  const shown = (live && !order ? workers : sorted(workers)).slice(0, maxWorkers)
  const orderNote = live ? "recent failures first" : "failed ones first"
  $("workers-note").textContent = [all > shown.length ? `${shown.length} of ${count(all)}` : all && count(all), !order && shown[0]?.failure && orderNote].filter(Boolean).join(", ")
  $("table").classList.toggle("losses", workers.some(w => w.dropped || w.lost) || /dropped|lost/.test(order))
  $("table").classList.toggle("finished", !live)
  const bad = (n, className = "") => make("td", className + (n ? " bad" : ""), brief(n))
  refill($("workers"), shown.map(w => {
    const name = keyed(prefixApp(w.app, pick(ofWorker(w.name))), w.app + "/" + w.name)
    return make("tr", "", make("td", "", w.failure ? make("span", "badge", w.failure) : "", name),
      make("td", "running", rate(w.rate)), make("td", "stored", brief(w.records)), bad(w.errors), bad(w.dropped, "loss"), bad(w.lost, "loss"),
      make("td", "running", w.buffer + " %"), Object.assign(make("td", "", when(w.seen, now, live)), {title: w.seen}))
  }))
}

const unfolded = new Map() // by a field's name: what the user has chosen
const inEachLine = ["level", "logger", "worker", "msg"]
const rounded = n => Number.isInteger(n) ? String(n) : String(Number(n.toPrecision(4)))

function valueRow(value, field) {
  const share = make("span", "share")
  share.style.width = 100 * value.count / field.count + "%"
  const only = button("only", cut(value.text), value.filter ? "Only " + visible(value.filter) : "", () => narrow(value.filter))
  const without = button("without", "−", "Without this value", () => narrow(value.filter, true))
  only.disabled = without.disabled = !value.filter
  without.ariaLabel = "Without " + value.text
  return make("div", "value", share, keyed(only, "+" + value.filter), make("small", "", (field.distinct ? "" : "≥ ") + brief(value.count)), keyed(without, "-" + value.filter))
}

export function showFields(fields) {
  // At first a few of those are open that split the records best.
  const splits = f => f.distinct > 1 && f.distinct <= 8 && f.values[1].count > fields[0].count / 100
  const telling = fields.filter(f => splits(f) && !["worker", "msg"].includes(f.name)).slice(0, 3)
  const rank = f => telling.includes(f) ? 0 : f.distinct === 1 ? 2 : 1
  refill($("fields"), [...fields].sort((a, b) => rank(a) - rank(b)).map(f => {
    const about = f.distinct === 1 ? cut(f.values[0].text) : f.range && (!f.distinct || f.distinct > 10) ? f.range.map(rounded).join(" to ")
      : f.distinct ? counted(f.distinct, "value") : "many values"
    const column = keyed(button("column", "column", "Show as a column", () => toggle("column", f.name)), "|" + f.name)
    column.ariaPressed = state.has("column", f.name)
    const table = keyed(button("tabulate", "table", "Show a table with a row for each value", () => toggleTable(f.name)), "#" + f.name)
    table.ariaPressed = state.has("table", f.name)
    const buttons = inEachLine.includes(f.name) ? [] : [table, column]
    const head = keyed(make("summary", "", make("bdi", "", visible(f.name)), make("small", "", about), ...buttons), "=" + f.name)
    head.title = `in ${counted(f.count, "record")}`
    const common = f.distinct ? f.values : f.values.filter(value => value.count > 1)
    const rest = f.count - common.reduce((sum, value) => sum + value.count, 0)
    const e = make("details", "", head, ...common.map(value => valueRow(value, f)), rest ? make("small", "rest", `${count(rest)} with other values`) : "")
    e.open = unfolded.get(f.name) ?? telling.includes(f)
    e.dataset.field = f.name
    head.onclick = ({target}) => { if (!buttons.includes(target)) unfolded.set(f.name, !e.open) }
    return e
  }))
}
