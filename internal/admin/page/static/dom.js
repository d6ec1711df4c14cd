// Whatever a record says becomes text here, never HTML: make() appends strings as text, and no script sets innerHTML.

export const $ = id => document.getElementById(id)

// make returns an element with a class, and texts or elements in it.
export function make(name, className, ...content) {
  const e = document.createElement(name)
  if (className) e.className = className
  e.append(...content)
  return e
}

export function button(className, text, title, onclick) {
  return Object.assign(make("button", className, text), {type: "button", title, onclick})
}

export function draw(name, attributes, text) {
  const e = document.createElementNS("http://www.w3.org/2000/svg", name)
  for (const key in attributes) e.setAttribute(key, attributes[key])
  if (text !== undefined) e.textContent = text
  return e
}

// refill replaces an element's children. The focus moves to the new one with the same data-key.
export function refill(element, children) {
  const key = element.contains(document.activeElement) && document.activeElement.dataset.key
  element.replaceChildren(...children)
  if (key) element.querySelector(`[data-key="${CSS.escape(key)}"]`)?.focus({preventScroll: true})
}

// visible escapes what could hide or reverse the text around it.
export const visible = text => text.replace(/[\p{Cc}\p{Cf}]/gu, c => "\\u" + c.codePointAt(0).toString(16).padStart(4, "0"))

export function note(id, text, problem) {
  $(id).textContent = $(id).title = text
  $(id).className = problem ? "problem" : ""
}

// tip shows a text beside the pointer; without one it hides.
export function tip(event, text) {
  const e = $("tip")
  e.hidden = !text
  if (!text) return
  e.textContent = text
  e.style.left = Math.max(4, Math.min(event.clientX + 12, innerWidth - e.offsetWidth - 8)) + "px"
  e.style.top = event.clientY + 16 + "px"
}

// lastEvent reads the events of a response, passes their progress on, and returns the last.
async function lastEvent(response, progress) {
  const stream = response.body.getReader(), decoder = new TextDecoder()
  for (let text = ""; ;) {
    const {value, done} = await stream.read()
    if (done) throw new Error("the response was truncated")
    const events = (text + decoder.decode(value, {stream: true})).split("\n\n")
    text = events.pop()
    for (const event of events.map(data => JSON.parse(data.slice("data: ".length)))) {
      if (event.answer || event.problem) return event
      progress(event.percent)
    }
  }
}

// withToken adds the token of the page's own address to a relative URL. Behind a proxy that supplies the token, there is none.
export function withToken(url) {
  const token = new URLSearchParams(location.search).get("token")
  return token ? `${url}${url.includes("?") ? "&" : "?"}token=${encodeURIComponent(token)}` : url
}

// reading says how far a scan has come.
export const reading = (percent, verb = "reading") => `${verb} ...` + (percent ? ` ${percent} %` : "")

// ask gets JSON for an element, and cancels what was asked for it before. Unless quiet, the element looks busy meanwhile.
// progress, if given, is called with the percentage of the log that has been read.
export async function ask(element, url, {show, fail, quiet, progress}) {
  cancel(element)
  const {signal} = element.request = new AbortController()
  element.ariaBusy = !quiet
  let answer, problem
  try {
    const response = await fetch(withToken(url) + (progress ? "&progress" : ""), {signal})
    if (!response.ok) problem = (await response.text()).trimEnd() || response.statusText
    else if (progress) ({answer, problem} = await lastEvent(response, percent => signal.aborted || progress(percent)))
    else answer = await response.json()
  } catch (error) {
    problem = 'No answer. "logbraid serve" shows the log of a program that has ended.'
  }
  if (signal.aborted) return // a newer request has the element
  cancel(element)
  if (answer) show(answer)
  else fail(problem)
}

export function cancel(element) {
  element.request?.abort()
  element.request = undefined
  element.ariaBusy = false
}

// refusal returns why the server has closed a stream, which an EventSource does not say; "" if it was not our server.
export async function refusal(stream) {
  const response = stream.readyState === EventSource.CLOSED && await fetch(stream.url).catch(() => false)
  if (!response) return ""
  if (!response.ok && response.headers.get("Content-Type")?.startsWith("text/plain")) return (await response.text()).trimEnd()
  response.body?.cancel()
  return ""
}
