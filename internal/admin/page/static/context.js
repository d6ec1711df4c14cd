// The dialog with a record's context: its neighbours in the run, or the last records of its process.

import {$, ask, cancel, make} from "./dom.js"
import {iso} from "./format.js"
import {align, dates, line} from "./line.js"
import {closeContext, contextKeys, openContext, parameters, showOne, state} from "./state.js"

const dialog = $("around"), log = $("around-log")

const say = text => log.replaceChildren(make("p", "note", text))

// justAfter adds a nanosecond to a record's time, since a range excludes its end. A Date has only milliseconds.
function justAfter(time) {
  const [, belowMillisecond = ""] = time.match(/\.\d{3}(\d+)/) || []
  const nanoseconds = Number(belowMillisecond.padEnd(6, "0")) + 1
  return iso(Date.parse(time) + Math.floor(nanoseconds / 1e6)).replace("Z", String(nanoseconds % 1e6).padStart(6, "0") + "Z")
}

function enableButtons(enabled) {
  for (const e of dialog.querySelectorAll("form [type=button]")) e.disabled = !enabled
}

function show(records) {
  const target = records.find(r => r.match) || records.at(-1) // a printed crash may be represented by its ending
  if (!target) return say("This record is no longer in the log files.")
  align(log, records, {anew: true})
  log.replaceChildren(...records.map(r => line(r, {whole: true})))
  dates(log)

  $("scope").hidden = !target.process
  $("scope-process").textContent = "Only pid " + target.process
  $("scope-process").ariaPressed = state.has("process")
  $("scope-run").ariaPressed = !state.has("process")
  $("scope-process").onclick = () => openContext(target, true)
  $("scope-run").onclick = () => openContext(target, false)
  $("whole-run").onclick = () => showOne("inrun", records[0].run) // of a death, that is the dead run
  $("moment").onclick = () => showOne("until", justAfter(target.time))
  enableButtons(true)
  log.querySelectorAll(".line")[records.indexOf(target)].focus()
}

// refreshContext shows the context that the state names, or closes the dialog.
export function refreshContext() {
  if (!state.has("seq")) {
    cancel(log)
    return dialog.close()
  }
  say("Searching ...")
  if (!dialog.open) {
    $("scope").hidden = true
    dialog.showModal()
  }
  log.focus() // not a button: the key that has opened the dialog would press it
  enableButtons(false)
  ask(log, "around?" + parameters(contextKeys), {show, fail: say})
}

dialog.onclose = () => {
  if (!dialog.open && state.has("seq")) closeContext()
}
