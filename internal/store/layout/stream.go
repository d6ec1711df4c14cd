package layout

// StreamUsed is an empty file in the state directory: the log has had a stream, which direct delivery must read first.
const StreamUsed = "stream-used"
