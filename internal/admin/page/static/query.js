// The query panel: it asks for an aggregate of the matches, and repeats that while the page is live.

import {$, ask, cancel, make, note, reading, refill, withToken} from "./dom.js"
import {clock} from "./format.js"
import {chartLines, forgetCursor} from "./query-lines.js"
import {chartRows} from "./query-table.js"
import {go, mode, parameters, queryKeys, selection, set, sortKeys, state} from "./state.js"

// A query reads all its matches each time, so the pause grows with its duration, and has no upper limit.
const pauseFactor = 20, minPause = 2000 // ms
const pollInterval = 250 // ms, while waiting for the user

const result = $("result")
let asked // the mode and the URL of the present query
let shown // its last answer
let timer

export const hasQuery = () => parameters(queryKeys).size > 0

const queryURL = () => `query?${selection()}&${parameters(queryKeys, sortKeys, "curve")}`

// refreshQuery runs the query if the state has changed it, or again.
export function refreshQuery(again) {
  const key = hasQuery() && mode() + queryURL()
  if (key === asked && !again) return
  if (key !== asked) {
    for (const name of queryKeys) $("query").elements[name].value = state.get(name) || ""
    shown = undefined
    forgetCursor()
  }
  asked = key
  $("query-panel").hidden = !key
  clearTimeout(timer)
  cancel(result)
  if (!key) return clear()
  $("query-csv").href = withToken(queryURL() + "&format=csv")
  note("query-note", "Reading ...")
  run(false)
}

// when calls action as soon as ready returns true.
function when(ready, action) {
  if (ready()) action()
  else timer = setTimeout(when, pollInterval, ready, action)
}

// isInUse reports whether replacing the answer would undo a selection of its text, a click or a drag.
function isInUse() {
  const selected = getSelection()
  const isSelected = !selected.isCollapsed && selected.containsNode(result, true)
  if (shown) showTime(isSelected ? ", held while text is selected" : "")
  return isSelected || result.matches(":active")
}

// run asks for the answer once the tab is visible. A repeat shows no progress, and waits until the old answer is not in use.
function run(isRepeat) {
  const mayReplace = () => !isRepeat || !isInUse()
  when(() => !document.hidden && mayReplace(), () => {
    const began = performance.now()
    const finishWith = display => outcome => {
      const pause = Math.max(minPause, pauseFactor * (performance.now() - began))
      when(mayReplace, () => {
        display(outcome)
        if (mode() === "live") timer = setTimeout(run, pause, true)
      })
    }
    ask(result, queryURL(), {
      quiet: isRepeat,
      progress: percent => isRepeat || note("query-note", reading(percent, "Reading")),
      show: finishWith(show),
      fail: finishWith(fail),
    })
  })
}

function showTime(remark = "") {
  $("query-time").textContent = `as of ${clock(shown.as_of)}${remark}`
}

// showNote leaves an unchanged note alone, so that a screen reader does not announce it at each repeat.
function showNote(text, isProblem) {
  if (text !== $("query-note").textContent) note("query-note", text, isProblem)
}

const isLines = table => table.every || table.curve

function render(table) {
  if (!table.rows.length && !table.curve) return {elements: [make("p", "note", "No record matches.")], notes: []}
  return isLines(table) ? chartLines(table) : {elements: chartRows(table), notes: []}
}

// redraw replaces the table or chart, and returns its notes. Another answer to the same query keeps the scroll position.
function redraw(table) {
  const {scrollLeft = 0, scrollTop = 0} = shown ? result.firstElementChild : {}
  const {elements, notes} = render(table)
  refill(result, elements)
  result.firstElementChild.scrollTo(scrollLeft, scrollTop)
  return notes
}

function show(table) {
  const notes = [...table.notes, ...redraw(table)]
  const lacksNumber = state.has("curve") && table.rows.length && !isLines(table)
  if (lacksNumber) notes.push('a curve needs numbers in the first field of "by"')
  shown = table
  showTime()
  showNote(notes.join("; "))
  $("query-csv").hidden = false
  $("query-views").hidden = !table.numeric && !lacksNumber
  $("as-table").ariaPressed = !state.has("curve")
  $("as-curve").ariaPressed = state.has("curve")
}

// fail shows a problem. An earlier answer to the same query stays, with its time: the program may just have ended.
function fail(problem) {
  if (!shown) clear()
  showNote(problem, true)
}

function clear() {
  result.replaceChildren()
  $("query-time").textContent = ""
  $("query-views").hidden = $("query-csv").hidden = true
}

$("query").onsubmit = event => {
  event.preventDefault()
  const askedBefore = asked
  go(() => {
    const before = String(parameters(queryKeys))
    for (const key of queryKeys) set(key, event.target.elements[key].value)
    if (String(parameters(queryKeys)) !== before) sortKeys.forEach(key => state.delete(key)) // the column may be gone
    if (!state.has("func")) state.set("func", "count")
  })
  if (asked === askedBefore) refreshQuery(true)
}
$("as-table").onclick = () => go(() => state.delete("curve"))
$("as-curve").onclick = () => go(() => state.set("curve", "1"))
addEventListener("resize", () => {
  if (shown && isLines(shown)) redraw(shown)
})
