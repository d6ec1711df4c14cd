// The time zone that the page shows: UTC, or the one that "tz" in the address names.

import {state} from "./state.js"

export const zone = () => state.get("tz") || "UTC"

const formats = new Map() // by zone

function newFormat(timeZone) {
  try {
    return new Intl.DateTimeFormat("en", {timeZone, timeZoneName: "longOffset"})
  } catch (error) {
    return undefined // the server reports an unknown zone
  }
}

// offset returns how many milliseconds the zone is ahead of UTC at a time.
export function offset(time) {
  if (!state.has("tz")) return 0
  if (!formats.has(zone())) formats.set(zone(), newFormat(zone()))
  const [, sign, hours, minutes] = formats.get(zone())?.format(time).match(/GMT(.)(\d+):(\d+)/) || []
  return sign ? (sign === "+" ? 1 : -1) * (hours * 36e5 + minutes * 6e4) : 0
}

// stepStart rounds a time down to a whole step on the zone's clock, such as midnight.
export function stepStart(time, step) {
  const start = Math.floor((time + offset(time)) / step) * step - offset(time)
  return step > 36e5 ? start + offset(time) - offset(start) : start
}

// stepEnd allows for days of 23 and 25 hours.
export const stepEnd = (start, step) => Math.max(stepStart(start + 1.5 * step, step), start + step / 2)
