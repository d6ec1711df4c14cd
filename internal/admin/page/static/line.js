// One record as a line of the log.

import {prefixApp, withApp} from "./apps.js"
import {button, make, visible} from "./dom.js"
import {counted, cut, day, kind, wall} from "./format.js"
import {go, hasMatches, jobField, openContext, pick, state} from "./state.js"

// searched returns an expression for the words and quoted texts of the search, or nothing.
export function searched() {
  const terms = (state.get("filter") || "").match(/(?:"(?:\\.|[^"\\])*"|[^\s()"])+/g) || []
  const texts = terms.filter(term => /^"[^"]+"$|^[^"=<>~!]+$/.test(term) && !/^(and|or|not)$/i.test(term)).map(term => term.replaceAll('"', ""))
  const all = [...texts, ...state.getAll("text")].filter(Boolean).map(text => text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"))
  return all.length ? new RegExp(`(${all.join("|")})`, "i") : undefined
}

function marked(text, words) {
  const parts = document.createDocumentFragment()
  parts.append(...words ? text.split(words).map((part, i) => i % 2 ? make("mark", "", part) : part) : [text])
  return parts
}

// hue gives a worker the same colour every time.
const hue = name => "s" + [...name].reduce((sum, c) => (sum * 31 + c.codePointAt(0)) % 7, 0)

// relate returns the button beside a field's value that widens the search to all records that share this field and the job with a match.
function relate({key, filter}) {
  if (!key || !filter || !hasMatches() || key === state.get("related")) return ""
  const e = button("relate", "", `Related: all records of each ${visible(key)} that has a match, within its job`, event => {
    event.stopPropagation()
    go(() => {
      state.set("related", key)
      if (key !== jobField) state.append("related", jobField)
    })
  })
  e.ariaLabel = "Related by " + key
  return e
}

// line returns a record's element. Options: whole keeps all digits, words are marked, and columns are left out of the fields.
export function line(r, {whole, words, columns = []}) {
  const [logger, worker, message, ...fields] = r.parts, shown = part => ({...part, text: marked(whole ? part.text : cut(part.text), words)})
  const time = Object.assign(make("time", "", wall(r.time).slice(11, 23)), {title: r.time})
  const text = make("span", "text", marked(message.text, words),
    ...fields.filter(f => !columns.includes(f.key)).flatMap(f => [" ", pick(shown(f), ["error", "err"].includes(f.key) ? "field cause" : "field"), relate(f)]))
  const e = make("div", `line ${kind(r.level)}${r.match ? " here" : ""}`, time, make("b", "", r.level.toUpperCase()),
    prefixApp(r.app, pick(worker, "worker " + hue(worker.text))), pick(logger, "logger"), ...(r.cells || []).flatMap((cell, i) => {
      const e = pick(shown(cell), /^-?\d/.test(cell.text) && isFinite(cell.text) ? "cell number" : "cell")
      e.style.width = `var(--column${i})`
      return [e, relate(cell)]
    }), text)
  if (r.stack) {
    const stack = r.stack.trimEnd()
    e.append(button("fold", counted(stack.split("\n").length, "line"), "Unfold or fold the stack", event => {
      event.stopPropagation()
      e.classList.toggle("flipped")
    }), make("pre", "stack", marked(stack, words)))
  }
  e.record = r
  e.day = day(r.time)
  e.tabIndex = -1
  e.onclick = () => { if (getSelection().isCollapsed) openContext(r) }
  return e
}

// dates puts the date above each line that is of another day than the one before, or than today.
export function dates(log) {
  for (const e of log.querySelectorAll(".date")) e.remove()
  let last = day(Date.now())
  for (const e of log.querySelectorAll(".line")) {
    if (e.day !== last) e.before(make("div", "date", e.day))
    last = e.day
  }
}

// align makes the columns of a log wide enough for some records and for their heads. They only grow, unless anew.
export function align(log, records, {heads = [], anew}) {
  const fit = (name, texts, most) => {
    const before = anew ? 0 : parseInt(log.style.getPropertyValue(name)) || 0
    log.style.setProperty(name, Math.min(most, Math.max(before, ...texts.map(text => text.length))) + "ch")
  }
  fit("--worker", [heads.length ? "worker" : "", ...records.map(r => r.parts[1].text)], 14)
  fit("--app-worker", [heads.length ? "worker" : "", ...records.map(r => withApp(r.app, r.parts[1].text))], 26)
  fit("--logger", [heads.length ? "logger" : "", ...records.map(r => r.parts[0].text)], 16)
  heads.forEach((head, i) => fit("--column" + i, [head + " ×", ...records.map(r => cut(r.cells?.[i]?.text || ""))], 28))
}

// move takes the focus to the next or the previous line of a log; at first to the last one in sight.
export function move(log, step) {
  const lines = [...log.querySelectorAll(".line")], at = lines.indexOf(document.activeElement.closest(".line"))
  const bottom = log.getBoundingClientRect().bottom
  const next = at < 0 ? lines.findLast(e => e.getBoundingClientRect().bottom <= bottom + 1) : lines[at + step]
  next?.focus({preventScroll: true})
  next?.scrollIntoView({block: "nearest"})
}
