// Filters, columns, query and the open record stand in the page's address, so that it can be shared and Back undoes a step.

import {$, make, visible} from "./dom.js"

export const timeKeys = ["since", "until"], queryKeys = ["func", "by", "every", "lookup"], sortKeys = ["sort", "reverse"], recordKeys = ["run", "seq", "time"]
export const plotKeys = ["x", "y", "color"] // the columns of a table's scatter plot
// These have no control of their own, and show as chips. Links of earlier versions have most of them.
export const chipKeys = ["group", "text", "worker", "logger", "where", "app", "grep", "related"]
const filterKeys = ["filter", "level", "job", ...timeKeys, ...chipKeys]

export const contextKeys = [...recordKeys, "process"]

export const jobField = "logbraid_job"
export const localZone = Intl.DateTimeFormat().resolvedOptions().timeZone

export let state = new URLSearchParams()
let changed, defaultMode

export const parameters = (...keys) => new URLSearchParams([...state].filter(([key]) => keys.flat().includes(key)))
export const isFiltered = () => parameters(filterKeys, "inrun", "row").size > 0
export const set = (key, value) => value.trim() ? state.set(key, value) : state.delete(key)

// mode returns "live" or "history"; nothing until it is known whether the log is finished. An alert's link has only a group.
export const mode = () => [...timeKeys, "job", "inrun", "related", "row"].some(key => state.has(key)) ? "history" : state.get("mode") || (state.has("group") ? "history" : defaultMode)

export function setDefaultMode(mode) {
  defaultMode = mode
  changed()
}

// hasMatches reports whether the filters select records whose related ones could be shown.
export const hasMatches = () => parameters(filterKeys.filter(key => !["job", "related", ...timeKeys].includes(key))).size > 0

// aroundRun returns the filters but for the chosen run and process, so that the timeline keeps showing the other runs.
export const aroundRun = () => parameters(filterKeys, "tz")

// selection returns the filters of the records. A table's chosen row replaces the others, since it is built from all its records.
export const selection = () => state.has("row") ? parameters("table", "row", "tz") : aroundRow()

// aroundRow returns all filters but the chosen row. A run includes the records in which others tell of its end.
export function aroundRow() {
  const all = aroundRun(), run = JSON.stringify(state.get("inrun"))
  if (state.has("inrun")) all.append("filter", `run=${run} or dead_run=${run} or of_run=${run}`)
  if (state.has("inpid")) all.append("filter", "pid=" + Number(state.get("inpid")))
  return all
}

export const withColumns = () => new URLSearchParams([...selection(), ...parameters("column")])

const writeAddress = (how, entry = null) => history[how](entry, "", location.pathname + location.search + (state.size ? "#" + state : ""))

// follow calls back now, and whenever the state has changed.
export function follow(callback) {
  changed = callback
  window.onhashchange = () => {
    state = new URLSearchParams(location.hash.slice(1))
    if (state.get("tz") === "local") state.set("tz", localZone) // the server may be in another
    changed()
  }
  window.onhashchange()
}

// go changes the state, as a step in the browser's history. With again, what has not changed is read again too.
export function go(change, again) {
  const before = String(state), filtersBefore = String(parameters(filterKeys, "inrun"))
  change()
  if (String(parameters(filterKeys, "inrun")) !== filtersBefore) state.delete("row") // or the new filter would not show
  if (!state.has("inrun")) state.delete("inpid") // a pid means nothing outside its run
  for (const key of contextKeys) state.delete(key)
  if (String(state) !== before) writeAddress("pushState")
  changed(again)
}

// openContext shows a record's context. The dialog is one step in the browser's history, however many records it then shows.
export function openContext(record, ofProcess = state.has("process")) {
  const wasOpen = state.has("seq")
  for (const key of recordKeys) state.set(key, record[key])
  set("process", ofProcess ? "1" : "")
  if (wasOpen) writeAddress("replaceState", history.state)
  else writeAddress("pushState", {openedContext: true})
  changed()
}

// closeContext takes that step back. A context that a link has opened has no such step.
export function closeContext() {
  for (const key of contextKeys) state.delete(key)
  if (history.state?.openedContext) history.back()
  else writeAddress("replaceState")
}

export const toggle = (key, value) => go(() => state.has(key, value) ? state.delete(key, value) : state.append(key, value))

// closePanel removes the query or the table.
export function closePanel() {
  for (const key of [...queryKeys, ...sortKeys, ...plotKeys, "curve", "log", "table", "row"]) state.delete(key)
}

// toggleTable opens the table that has a row for each value of a field, or closes it.
export function toggleTable(field) {
  const wasOpen = state.has("table", field)
  go(() => {
    closePanel()
    if (!wasOpen) state.set("table", field)
  })
  if (!wasOpen) $("query-panel").focus() // on a phone it is far above the fields
}

// chooseRow shows the records of a table's row, or all records again.
export const chooseRow = id => go(() => set("row", state.has("row", id) ? "" : id))

// clickRow is chooseRow for a pointer. On a phone the records are out of sight.
export function clickRow(id) {
  chooseRow(id)
  if (state.has("row")) $("live").scrollIntoView({block: "nearest"})
}

// showOnly replaces all filters, and shows the history.
export const showOnly = (filter, since = "") => go(() => {
  for (const key of [...filterKeys, "inrun", "row"]) state.delete(key)
  set("filter", filter)
  set("since", since)
  state.set("mode", "history")
}, true)

// showOne replaces all but the layout with one filter, such as a job or a run.
export const showOne = (key, id) => go(() => {
  for (const key of new Set(state.keys())) if (!["column", "hide", "tall", "tz"].includes(key)) state.delete(key)
  state.set(key, id)
})

// narrow adds a condition to the search box. "not" also keeps the records that lack the field, which "!=" would not.
export function narrow(condition, without) {
  const before = (state.get("filter") || "").trim(), term = (without ? "not " : "") + condition
  if (` ${before} `.includes(` ${term} `) && !/\b(or|not)\b/i.test(before.replace(term, ""))) return
  const bare = before.replace(/"(\\.|[^"\\])*"/g, "").replace(/\([^()]*\)/g, "")
  go(() => state.set("filter", (/\bor\b/i.test(bare) ? `(${before}) ${term}` : `${before} ${term}`).trim()))
}

// pick returns a text that adds its condition to the search when it is clicked.
export function pick({text, filter}, className = "") {
  if (!filter) return make("span", className, text)
  const e = make("span", className + " pick", text)
  e.title = visible(filter) + "\nClick: only these. Alt+click: all others."
  e.onclick = event => {
    event.stopPropagation()
    if (getSelection().isCollapsed) narrow(filter, event.altKey)
  }
  return e
}

export const ofWorker = name => ({text: visible(name), filter: "worker=" + (/^[a-z]+\d[\w-]*$/i.test(name) ? name : JSON.stringify(name))})
