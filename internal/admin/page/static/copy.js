// Copying records. A browser would put each column on a line of its own, or join the columns without a space.

import {workerName} from "./apps.js"
import {$} from "./dom.js"

// isSelected reports whether the selection has some of an element's text. A triple click also touches the next element.
function isSelected(element) {
  const selection = getSelection()
  const ranges = Array.from({length: selection.rangeCount}, (_, i) => selection.getRangeAt(i))
  return ranges.filter(range => range.intersectsNode(element)).some(range => {
    const part = range.cloneRange()
    if (!element.contains(range.startContainer)) part.setStartBefore(element)
    if (!element.contains(range.endContainer)) part.setEndAfter(element)
    return String(part) !== ""
  })
}

// textOf returns a line in the format of "logbraid logs". Its stack follows if that is unfolded and selected.
function textOf(line) {
  const r = line.record
  if (!r) return line.textContent // a note on skipped records
  const [logger, worker, ...rest] = r.parts.map(part => part.text)
  const time = r.time.replace(/(?:\.(\d+))?Z$/, (_, fraction = "") => `.${fraction.padEnd(6, "0").slice(0, 6)}Z`)
  const text = [time, r.level.toUpperCase().padEnd(5), `${logger}[${workerName(r.app, worker)}]`, ...rest].join(" ")
  const stack = line.querySelector(".stack")
  return stack && stack.offsetHeight && isSelected(stack) ? text + "\n" + stack.textContent : text
}

// copyRecords handles the event "copy". It leaves a selection within one column, such as a word, to the browser.
export function copyRecords(event) {
  const log = $($("around").open ? "around-log" : "lines")
  const lines = [...log.querySelectorAll(".line, .note")].filter(isSelected)
  const columns = lines.flatMap(line => [...line.children]).filter(isSelected)
  if (columns.length < 2) return
  event.clipboardData.setData("text/plain", lines.map(textOf).join("\n"))
  event.preventDefault()
}
