// The form that asks for the token. It also takes the whole address that "logbraid page" prints.

const form = document.getElementById("token")

form.onsubmit = event => {
  event.preventDefault()
  const given = form.querySelector("input").value.trim()
  const token = given.match(/^https?:.*[?&]token=([^&#]*)/)?.[1] ?? encodeURIComponent(given)
  location.replace(`${location.pathname}?token=${token}${location.hash}`)
}
