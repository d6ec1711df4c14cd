// Axes that fit a set of numbers, linear or logarithmic. The lines of a query and the scatter plot share them.

import {fitAxis, letterWidth, scale} from "./chart.js"
import {counted} from "./format.js"
import {state} from "./state.js"

// isLog reports whether the axis "x", "y" or "color" is logarithmic.
export const isLog = axis => state.has("log", axis)

// along returns the function that gives a number's place along an axis. The place is not finite if the axis has none for it.
export const along = axis => isLog(axis) ? Math.log10 : n => n

export const offAxisNotes = n => n ? [`not drawn: ${counted(n, "point")} at zero or less on a logarithmic axis`] : []

// extent returns the lowest and the highest value of a coordinate, and whether all are whole numbers.
export function extent(points, coordinate) {
  const values = Float64Array.from(points, point => point[coordinate]).sort()
  return {low: values[0], high: values.at(-1), whole: values.every(Number.isInteger)}
}

function logLabel(n) {
  const notation = n < 1e-3 || n >= 1e15 ? "scientific" : n >= 1e4 ? "compact" : "standard"
  return n.toLocaleString("en", {notation, maximumSignificantDigits: 3, useGrouping: false})
}

// logNumbers returns about `wanted` round numbers that cover the positive numbers from low to high.
function logNumbers(low, high, wanted) {
  const first = Math.floor(Math.log10(low)), last = Math.ceil(Math.log10(high))
  const stride = Math.ceil((last - first) / wanted), factors = Math.log10(high / low) * 3 < wanted ? [1, 2, 5] : [1]
  const all = []
  for (let power = first; power < last + stride; power += stride) {
    all.push(...factors.map(factor => Number(`${factor}e${power}`)))
  }
  const numbers = all.map(n => Math.min(n, Number.MAX_VALUE))
  return numbers.filter((_, i) => !(numbers[i + 1] <= low) && !(numbers[i - 1] >= high)).map(n => n || low)
}

// fitTicks is fitAxis for an axis that may be logarithmic. The ticks are at their places along it.
export function fitTicks(axis, {low, high, whole}, wanted) {
  if (!isLog(axis)) return fitAxis(low, high, {wanted, whole})
  const ticks = high < 2 * low ? fitAxis(low, high, {wanted}) : logNumbers(low, high, wanted).map(at => ({at, label: logLabel(at)}))
  return ticks.map(({at, label}) => ({at: Math.log10(at), label}))
}

export const labelRoom = ticks => Math.max(...ticks.map(tick => tick.label.length)) * letterWidth + 14

// numberScale returns a horizontal scale from the first point to the last, with the ticks that fit on it. With covers, it runs
// from tick to tick instead.
export function numberScale(element, xs, {minLeft, covers}) {
  const fit = room => fitTicks("x", xs, Math.max(3, (element.clientWidth - minLeft) / room))
  const ticks = fit(Math.max(60, labelRoom(fit(60))))
  const [from, to] = xs.low < xs.high && !covers ? [xs.low, xs.high].map(along("x")) : [ticks[0].at, ticks.at(-1).at]
  const s = scale(element, {from, to, minLeft})
  return {...s, ticks: ticks.filter(({at}) => s.x(at) > s.left - 1 && s.x(at) < s.right + 1)}
}
