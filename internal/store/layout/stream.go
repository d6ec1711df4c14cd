package layout

// StreamUsed is an empty file in the state directory: the log has a stream, which direct delivery must read first.
const StreamUsed = "stream-used"
