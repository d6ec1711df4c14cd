// What the chart, the timeline and the side show: the same filters and the same range of time as the log.
//
// The history is read once. A live page reads the newest records every 2 to 10 seconds, by how long that takes. Without
// a filter its chart, groups and workers come from the view, which misses nothing and costs nothing more.

import {addWorkers} from "./apps.js"
import {chartLevels, scale, zoomable} from "./chart.js"
import {$, ask, cancel, make, note, reading, tip} from "./dom.js"
import {clock, count, counted, interval, iso} from "./format.js"
import {order, showFields, showGroups, showWorkers, sortBy} from "./side.js"
import {aroundRun, go, isFiltered, mode, selection, showOne, state} from "./state.js"
import {clickTimeline, extent, showTimeline} from "./timeline.js"
import {latest, watch} from "./verdict.js"
import {zone} from "./zone.js"

let present // scale of the chart and the timeline

const live = () => mode() === "live"
const fromView = () => live() && !isFiltered()
const now = () => latest ? Date.parse(latest.now) : Date.now()

function viewBars() {
  const width = latest.slot * 1000
  return {from: (Math.floor(now() / width) + 1 - latest.chart.length) * width, width, levels: latest.chart}
}

// A source is a route with its last answer, or the percentage that it has read. The history takes its count, chart and groups
// from counts, which is several times as fast as summary.
const counts = {route: "counts", element: $("chart"), filters: selection, shown: () => { showCount(); showPlot(); showWrong() }}
const summary = {route: "summary", element: $("fields"), filters: selection, shown: () => { showSummary(); if (live()) showPlot() }}
const runs = {route: "runs", element: $("timeline"), filters: aroundRun, shown: () => { showPlot(); showRuns() }}

function read(source, quiet) {
  clearTimeout(source.timer)
  if (live() && (document.hidden || !latest)) {
    source.timer = setTimeout(read, 500, source, quiet)
    return
  }
  if (live() && source === counts) return
  const began = Date.now(), done = (answer, problem) => {
    Object.assign(source, {answer, problem, percent: undefined})
    addWorkers(answer?.lanes || [])
    if (!quiet || !isPressed()) source.shown()
    if (live()) source.timer = setTimeout(read, Math.min(10000, Math.max(2000, 20 * (Date.now() - began))), source, true)
  }
  const url = `${source.route}?${source.filters()}` + (live() ? "&live&since=" + iso(viewBars().from) : "")
  if (!live()) source.percent = 0
  ask(source.element, url, {quiet, show: done, fail: problem => done(undefined, problem), progress: !live() && (percent => {
    source.percent = percent
    showProgress()
  })})
}

// showProgress puts the progress of each unfinished scan in the place of its panel's note.
function showProgress() {
  for (const [{percent}, id, verb] of [[counts, "live-note", "Counting"], [counts, "groups-note"], [runs, "workers-note"], [runs, "runs-note"], [summary, "fields-note"]]) {
    if (percent !== undefined) note(id, reading(percent, verb))
  }
}

function showCount() {
  const {total, notes} = counts.answer || {}
  note("live-note", notes ? [counted(total, "record"), ...notes].join(" · ") : "", notes?.length)
}

// An element that is replaced loses its click.
const isPressed = () => document.querySelector("aside:active, #timeline:active")

// refreshPanels reads what the state has changed, or all again.
export function refreshPanels(again) {
  tip()
  for (const source of [counts, runs, summary]) {
    const key = mode() + source.filters()
    if (key === source.key && !again) continue
    cancel(source.element)
    Object.assign(source, {key, percent: undefined})
    read(source)
  }
  showPlot()
  showSummary()
  showRuns()
}

let hasView = false

export function onView() {
  if (!hasView && !live()) showWrong() // its commands come with the view
  hasView = true
  if (isPressed() || !live()) return
  showPlot()
  showRuns()
  if (fromView()) showWrong()
}

// range returns the time that the chart covers. Beside a chosen run that is the time of the others, too.
function range() {
  const bars = live() ? latest && viewBars() : counts.answer?.chart
  const ranges = [bars?.levels.length && {from: bars.from, to: bars.from + bars.levels.length * bars.width},
    state.has("inrun") && runs.answer?.lanes.length && extent(runs.answer.lanes)].filter(Boolean)
  if (ranges.length) return {from: Math.min(...ranges.map(r => r.from)), to: Math.max(...ranges.map(r => r.to)), step: bars?.width || 1}
}

function failedOf(runs) {
  const failed = runs.filter(run => run.failure).length
  return failed ? `, ${count(failed)} failed` : ""
}

function processesNote(runs) {
  const shown = runs.flatMap(run => run.processes || []), all = runs.reduce((sum, run) => sum + (run.all_processes || 0), 0)
  return all ? [`${shown.length < all ? count(shown.length) + " of " : ""}${count(all)} ${all > 1 ? "processes" : "process"}${failedOf(shown)}`] : []
}

function showPlot() {
  const chart = !state.has("hide", "chart"), timeline = !state.has("hide", "timeline"), covered = range()
  $("plot").hidden = !covered || !chart && !timeline
  if ($("plot").hidden) return
  $("plot").className = `zoomable${chart ? "" : " no-chart"}${timeline ? "" : " no-timeline"}${state.has("tall") ? " tall" : ""}`
  present = scale($("plot"), covered)
  const bars = fromView() ? viewBars() : live() ? summary.answer?.chart : counts.answer?.chart
  chartLevels(present, chart && (bars || {levels: []}), fromView() ? latest.slot : 1)
  $("span").textContent = zone() + (chart && bars?.levels.some(bar => bar.some(Boolean)) ? ` · records per ${fromView() ? "second" : interval(bars.width)}` : "")
  const {lanes = [], all_lanes: all, notes = []} = runs.answer || {}
  if (timeline) showTimeline(present, lanes)
  const shown = lanes.flatMap(lane => lane.runs)
  $("runs-note").textContent = $("runs-note").title = !runs.answer ? "" : [counted(shown.length, "run") + failedOf(shown), ...processesNote(shown),
    ...all > lanes.length ? [`${count(lanes.length)} of ${count(all)} workers`] : [], ...notes].join(" · ")
  showProgress()
}

function showSummary() {
  showWrong()
  const {fields = [], unlisted, notes = []} = summary.answer || {}
  showFields(fields)
  note("fields-note", [...unlisted ? [`the first ${fields.length}`] : [], ...live() ? notes : []].join(" · "))
  showProgress()
}

const endings = {} // of the jobs that failed, were killed or died: key, and lines or problem

// jobLink leads from the line of a failed job to its last records and its errors.
function jobLink(line) {
  const id = line.match(/^job (\w+) /)?.[1]
  if (!id) return line
  return Object.assign(make("a", "", line), {href: "#job=" + id, title: "Show this job", onclick: event => {
    if (event.ctrlKey || event.metaKey) return
    event.preventDefault()
    showOne("job", id)
  }})
}

// readEndings reads the whole log, so a live page asks again only when a collector has come or gone, and only if it would
// otherwise show no problem.
function readEndings(since, needed) {
  const key = needed && [mode(), selection(), latest?.finished, latest?.started, latest?.missing_parts].join()
  if (key === endings.key) return
  const done = (lines, problem) => {
    Object.assign(endings, {lines, problem})
    $("endings").replaceChildren(...(lines || []).map(line => make("p", "", jobLink(line))))
  }
  endings.key = key
  cancel($("endings"))
  done(needed ? undefined : [])
  if (needed) ask($("endings"), `endings?${selection()}` + (since ? "&since=" + iso(since) : ""),
    {quiet: true, show: lines => { done(lines); showWrong() }, fail: problem => { done(undefined, problem); showWrong() }})
}

function showWrong() {
  const source = live() ? summary : counts, data = fromView() ? latest : source.answer
  if (!data) {
    $("groups").replaceChildren()
    return note("groups-note", source.problem ? "not read" : reading(source.percent))
  }
  const groups = data.groups.map(g => ({...g, chart: fromView()
    ? {from: (Math.floor(Date.parse(g.last) / 30000) + 1 - g.bars.length) * 30000, width: 30000, counts: g.bars} // the last is that of the last record
    : {from: data.chart.from, width: data.chart.width, counts: g.chart}}))
  const partial = fromView() ? data.missed : data.notes.length
  const since = fromView() ? data.since : live() && viewBars().from
  readEndings(since, !live() || !groups.length || latest?.finished)
  const nothing = endings.problem ? "none among the records read" : !endings.lines ? "reading ..." : endings.lines.length ? "a job did not end well"
    : partial || !latest?.ok ? "none among the records read" : isFiltered() ? "nothing that matches" : "no warnings or errors"
  note("groups-note", [data.all_groups > groups.length ? `${groups.length} of ${count(data.all_groups)} groups`
    : groups.length ? counted(groups.length, "group") : nothing,
  since && `since ${clock(since, 16)}`, groups.length && partial && "of the records read"].filter(Boolean).join(" · "))
  showGroups(groups, {range: range() || {from: 0, to: 1}, now: now(), live: live(), markCommand: latest?.mark_command, choose: g => go(() => {
    if (g.id === state.get("group")) return state.delete("group")
    if (live() && since) state.set("since", iso(since))
    else if (live()) state.set("mode", "history")
    state.set("group", g.id)
  })})
  showProgress()
}

// showRuns lists the workers. Losses and rates are the collector's numbers, which no filter applies to.
function showRuns() {
  if (fromView()) return latest && showWorkers(latest.workers, {all: latest.all_workers, now: now(), live: !latest.finished})
  const key = w => JSON.stringify([w.app, w.name]), known = new Map(latest?.workers.map(w => [key(w), w]))
  const workers = (runs.answer?.lanes || []).map(w => ({...w, dropped: known.get(key(w))?.dropped || 0, lost: known.get(key(w))?.lost || 0}))
  showWorkers(workers, {all: runs.answer?.all_lanes || 0, now: now(), live: false})
  showProgress()
}

$("table").tHead.onclick = ({target}) => {
  if (!target.dataset.sort) return
  sortBy(target)
  showRuns()
  watch(undefined, order) // the server knows more workers than it sends
}
$("tall").onclick = () => go(() => state.has("tall") ? state.delete("tall") : state.set("tall", "1"))
$("plot").onpointerleave = () => tip()
zoomable($("plot"), () => present, clickTimeline)
addEventListener("resize", showPlot)
addEventListener("apps", showPlot)
addEventListener("apps", showWrong)
