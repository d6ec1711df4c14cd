// Notes on the filters of a live page, such as a misspelt field. The field may yet appear, so the page asks until no note is left.

import {$, ask, cancel, note} from "./dom.js"
import {hasMatched} from "./records.js"
import {isFiltered, mode, selection} from "./state.js"

const minPause = 2000 // ms between an answer and the next request
let checked, due = 0

// refreshHints is called with each view, and when the state has changed.
export function refreshHints() {
  const element = $("hints"), filters = mode() === "live" && isFiltered() && String(selection())
  if (filters !== checked) {
    checked = filters
    due = 0
    cancel(element)
    note("hints", "")
  }
  if (!filters || element.request || Date.now() < due) return
  const began = Date.now()
  const show = ({notes, settled}) => {
    const text = notes.join(" · ")
    if (text !== element.textContent) note("hints", text, true)
    due = settled ? Infinity : Date.now() + Math.max(minPause, 20 * (Date.now() - began))
  }
  const url = "hints?" + filters + (hasMatched() ? "&matched" : "")
  ask(element, url, {quiet: true, show, fail: () => show({notes: []})}) // the log shows why filters were refused
}
