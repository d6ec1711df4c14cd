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

// ask gets JSON for an element, and cancels what was asked for it before. Unless quiet, the element looks busy meanwhile.
export async function ask(element, url, {show, fail, quiet}) {
  cancel(element)
  const {signal} = element.request = new AbortController()
  element.ariaBusy = !quiet
  let answer, problem
  try {
    const response = await fetch(url, {signal})
    if (response.ok) answer = await response.json()
    else problem = (await response.text()).trimEnd() || response.statusText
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
