// The timeline of runs: a lane for each worker, a bar for each run, with its errors and its death.
// The processes of a pool have lanes of their own, below their worker's.

import {prefixApp, workerName} from "./apps.js"
import {letterWidth} from "./chart.js"
import {$, draw, make, tip, visible} from "./dom.js"
import {clock, counted, duration} from "./format.js"
import {go, ofWorker, pick, set, state} from "./state.js"

const laneHeight = 15, fitting = 8, maxRows = 3, maxLanes = 4000
const drawn = new WeakMap() // by a lane's svg: its worker, and the box of each run

export const trouble = w => w.failure ? 3 : w.lost || w.dropped ? 2 : w.errors ? 1 : 0

// extent returns the time that lanes cover.
export function extent(lanes) {
  let from = Infinity, to = -Infinity
  for (const run of lanes.flatMap(lane => lane.runs)) {
    from = Math.min(from, run.first)
    to = Math.max(to, run.last + 1)
  }
  return {from, to}
}

// withProcesses returns a worker's lane and those of its processes. The nth processes of all its runs share a lane, or a directory
// of many jobs would have thousands. If they do not all fit, those that died come first.
function withProcesses(worker) {
  const lanes = []
  for (const {processes = []} of worker.runs) {
    const ordered = processes.length < fitting ? processes : [...processes].sort((a, b) => trouble(b) - trouble(a))
    while (lanes.length < ordered.length) lanes.push({app: worker.app, name: worker.name, number: lanes.length + 1, runs: []})
    ordered.forEach((process, i) => lanes[i].runs.push(process))
  }
  return [worker, ...lanes.map(lane => ({...lane, failure: lane.runs.find(process => process.failure)?.failure}))]
}

const isChosen = run => run.id === state.get("inrun") && String(run.pid || "") === (state.get("inpid") || "")

// choose shows the records of a run or a process; those of all if it was chosen already, or is none.
const choose = run => go(() => {
  const again = !run || isChosen(run)
  set("inrun", again ? "" : run.id)
  set("inpid", again ? "" : String(run.pid || ""))
})

function processLabel({number, runs, failure}, s) {
  const {pid} = runs[0], fits = `pid ${pid}`.length * letterWidth <= s.left - 14
  const label = make("span", failure ? "name failed" : "name", runs.length > 1 ? "#" + number : (fits ? "pid " : "") + pid)
  if (runs.length > 1) {
    label.title = `process ${number} of each run`
  } else {
    label.classList.add("pick")
    label.onclick = () => choose(runs[0])
  }
  return label
}

// boxes places a lane's runs. Those that live at the same time, as a process and the relay of its output do, share its height.
function boxes(runs, s) {
  const ends = [], placed = runs.map(run => {
    const free = ends.findIndex(end => end <= run.first), row = free >= 0 ? free : ends.length < maxRows ? ends.length : ends.indexOf(Math.min(...ends))
    ends[row] = Math.max(ends[row] || 0, run.last)
    return {run, row}
  })
  const height = (laneHeight - 4) / ends.length
  return placed.filter(({run}) => run.last >= s.from && run.first <= s.to).map(({run, row}) => {
    const x = Math.max(s.left, s.x(run.first)), width = Math.min(s.right, s.x(run.last)) - x
    return {run, x, width: width > 4 ? width - 1 : Math.max(width, 1.5), y: 2 + row * height, height: ends.length > 1 ? height - .7 : height}
  })
}

function lane(worker, s) {
  const svg = draw("svg", {width: s.width, height: laneHeight, "aria-hidden": "true"}), placed = boxes(worker.runs, s)
  const paths = {"run": "", "run other": "", "run failed": "", "run chosen": "", "error": "", "cross-edge": "", "cross": ""}
  placed.forEach(({run, x, y, width, height}, i) => {
    const name = isChosen(run) ? "run chosen" : run.failure ? "run failed" : i % 2 ? "run other" : "run"
    paths[name] += `M${x} ${y}h${width}v${height}h${-width}z`
    for (const time of run.marks || []) if (time >= s.from) paths.error += `M${s.x(time) - 1} ${y}h2v${height}h-2z`
    if (run.failure) paths["cross-edge"] = paths.cross += `M${x + width - 4} ${laneHeight / 2 - 4}l8 8m0 -8l-8 8`
  })
  for (const [name, d] of Object.entries(paths)) if (d) svg.append(draw("path", {class: name.startsWith("cross") ? name : "filled " + name, d}))
  drawn.set(svg, {worker, placed})
  const label = worker.number ? processLabel(worker, s)
    : prefixApp(worker.app, pick(ofWorker(worker.name), worker.failure ? "name failed" : "name"))
  label.style.width = s.left - 8 + "px"
  return make("div", worker.number ? "lane process" : "lane", svg, label)
}

// showTimeline draws the lanes by name; if they do not all fit, the troubled ones first.
export function showTimeline(s, lanes) {
  const groups = lanes.map(withProcesses), worst = group => Math.max(...group.map(trouble))
  if (groups.flat().length > fitting) groups.sort((a, b) => worst(b) - worst(a))
  lanes = groups.flat().slice(0, maxLanes)
  $("timeline").replaceChildren(...lanes.map(worker => lane(worker, s)))
  $("tall").hidden = lanes.length <= fitting
  $("tall").textContent = state.has("tall") ? "fewer lanes" : "more lanes"
}

// runAt returns the run under the pointer, or next to it. A death counts before a neighbour.
function runAt(event) {
  const svg = event.target.closest("svg"), {worker, placed} = drawn.get(svg) || {placed: []}
  if (!placed.length) return
  const frame = svg.getBoundingClientRect(), px = event.clientX - frame.left, py = event.clientY - frame.top
  const distance = ({run, x, y, width, height}) => run.failure && Math.abs(px - x - width) <= 4 ? -1
    : Math.max(0, x - px, px - x - width) + Math.max(0, y - py, py - y - height) / 4
  const nearest = placed.reduce((a, b) => distance(b) < distance(a) ? b : a)
  if (distance(nearest) <= 6) return {worker, run: nearest.run}
}

// clickTimeline shows the run or process that was clicked, or all again. It reports whether the click was on the timeline.
export function clickTimeline(event) {
  if (!$("timeline").contains(event.target) && !drawn.has(event.target.closest("svg"))) return false
  choose(runAt(event)?.run)
  return true
}

$("timeline").onpointermove = event => {
  const {worker, run} = runAt(event) || {}
  $("timeline").classList.toggle("over-run", Boolean(run))
  tip(event, run && [workerName(worker.app, visible(worker.name)) +
    `, run ${visible(run.id)}${run.pid ? ", pid " + run.pid : ""}${run.failure ? ": " + run.failure : ""}`,
    `${clock(run.first)} for ${duration(run.last - run.first)}`,
    counted(run.records, "record") + (run.errors ? ", " + counted(run.errors, "error") : "")].join("\n"))
}
