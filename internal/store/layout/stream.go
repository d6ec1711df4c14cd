package layout

// StreamUsed is an empty marker file in StateDir. It means that the log has a stream, which must be read before direct
// delivery.
const StreamUsed = "stream-used"
