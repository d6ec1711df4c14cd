// The oldest open tasks. Each request makes every worker answer, so only a visible, unfolded panel of a running log asks.

import {addWorkers, prefixApp} from "./apps.js"
import {$, ask, button, make, note, refill} from "./dom.js"
import {count} from "./format.js"
import {showOnly} from "./state.js"

const interval = 3000 // ms between an answer and the next request
let answered = 0

function row(task) {
  const e = button("task", make("strong", "", task.age), task.fields + "\nClick: its records.", () => showOnly(task.filter, task.since))
  const where = task.host ? ` on ${task.host}` : ""
  e.append(make("bdi", "", task.fields || "no fields"), prefixApp(task.app, make("small", "", `${task.worker} · pid ${task.pid}${where}`)))
  e.dataset.key = [task.pid, task.since, task.filter].join()
  return e
}

function show({tasks, all, note: missing}) {
  answered = Date.now()
  addWorkers(tasks.map(task => ({app: task.app, name: task.worker})))
  if ($("tasks").matches(":active")) return // an element that is replaced loses its click
  refill($("tasks"), tasks.map(row))
  note("tasks-missing", missing, true)
  if (all > tasks.length) note("tasks-note", `the oldest ${tasks.length} of ${count(all)}`)
  else note("tasks-note", all ? `${count(all)} open, oldest first` : missing ? "" : "none open")
}

// refreshTasks is called with each view.
export function refreshTasks(view) {
  const panel = $("tasks-panel")
  panel.hidden = Boolean(view.finished)
  if (!panel.open) note("tasks-note", "")
  const watched = panel.open && !panel.hidden && !document.hidden
  const due = !$("tasks").request && Date.now() - answered >= interval
  if (watched && due) ask($("tasks"), "tasks", {quiet: true, show, fail: problem => show({tasks: [], all: 0, note: problem})})
}
