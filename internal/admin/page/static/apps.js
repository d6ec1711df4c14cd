// Once a log has several apps, a worker is named app/worker: its own name may be only a container's ID.
// The style sheet shows the prefix, so lines that were drawn before the second app appeared get it too.

import {visible} from "./dom.js"

const apps = new Set()
let longest = 0

export const severalApps = () => apps.size > 1
export const withApp = (app, name) => app ? `${visible(app)}/${name}` : name
export const workerName = (app, name) => severalApps() ? withApp(app, name) : name

// longestName returns the length of the longest app/worker so far.
export const longestName = () => longest

// addWorkers counts the apps of workers, except the collector's own. The second app raises the event "apps".
export function addWorkers(workers) {
  const several = severalApps()
  for (const {app, name} of workers) {
    if (app && app !== "logbraid") apps.add(app)
    longest = Math.max(longest, withApp(app, name).length)
  }
  if (several === severalApps()) return
  document.body.classList.add("apps")
  dispatchEvent(new Event("apps"))
}

// prefixApp marks an element that begins with a worker's name, and returns it.
export function prefixApp(app, element) {
  if (app) element.dataset.app = visible(app)
  return element
}
