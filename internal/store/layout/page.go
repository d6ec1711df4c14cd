package layout

// Page is the file in StateDir that keeps the address and the token of the status page.
const Page = "page.json"
