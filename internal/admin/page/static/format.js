// Numbers and times as text. Times are in the page's zone, except those of iso.

import {offset} from "./zone.js"

const whole = new Intl.NumberFormat("en"), compact = new Intl.NumberFormat("en", {notation: "compact", maximumSignificantDigits: 3})

export const count = n => whole.format(Math.round(n))
export const short = n => compact.format(n)
export const brief = n => n < 100000 ? count(n) : short(n)
export const rate = n => n > 0 && n < 10 ? n.toFixed(1) : brief(n)
export const plural = (n, noun) => noun + (n === 1 ? "" : "s")
export const counted = (n, noun) => count(n) + " " + plural(n, noun)

const fourDigits = new Intl.NumberFormat("en",
  {maximumSignificantDigits: 4, maximumFractionDigits: 2, roundingPriority: "morePrecision", useGrouping: false})

// rounded writes a number in a table. One that JavaScript writes with an exponent keeps it.
export const rounded = n => String(n).includes("e") ? String(Number(n.toPrecision(4))) : fourDigits.format(n)

// cut shortens the long fraction at the end of a text, and shows that it has.
export const cut = text =>
  text.replace(/((?:^|=)-?(?:0\.0*\d{4}|[1-9]\d*\.\d{4}))\d{4,}(?=(?:e[-+]?\d+)?$)/, (_, start) => start.replace(/(\.\d*?\d)0*$/, "$1") + "…")

export const iso = time => new Date(time).toISOString()
export const wall = time => iso(new Date(time).getTime() + offset(new Date(time))).slice(0, -1)
export const day = time => wall(time).slice(0, 10)
export const clock = (time, end = 19) => wall(time).slice(day(time) === day(Date.now()) ? 11 : 0, end).replace("T", " ")

export function size(bytes) {
  const units = ["B", "kB", "MB", "GB", "TB"]
  let i = 0
  while (bytes >= 1000 && i < units.length - 1) { bytes /= 1000; i++ }
  return (i && bytes < 10 ? bytes.toFixed(1) : Math.round(bytes)) + " " + units[i]
}

export function span(seconds) {
  if (seconds < 100) return Math.max(0, Math.round(seconds)) + " s"
  if (seconds < 3600) return Math.round(seconds / 60) + " min"
  if (seconds < 10800) return Math.floor(seconds / 3600) + " h " + Math.floor(seconds % 3600 / 60) + " min"
  if (seconds < 172800) return Math.round(seconds / 3600) + " h"
  return Math.round(seconds / 86400) + " days"
}

export const duration = ms => ms < 1000 ? ms + " ms" : ms < 10000 ? (ms / 1000).toFixed(1) + " s" : span(ms / 1000)

export const interval = ms => [[864e5, "d"], [36e5, "h"], [6e4, "min"], [1e3, "s"], [1, "ms"]].filter(([n]) => ms >= n).map(([n, unit]) => ms / n + " " + unit)[0]

export function ago(time, now) {
  const seconds = (now - Date.parse(time)) / 1000
  return time.startsWith("0001") ? "-" : seconds < 3 ? "now" : span(seconds) + " ago"
}

// kind returns the class of a level.
export const kind = level => ({trace: "debug", debug: "debug", info: "info", warn: "warn"})[level] || "error"

export const natural = new Intl.Collator("en", {numeric: true}).compare
