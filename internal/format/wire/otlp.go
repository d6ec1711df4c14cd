package wire

// OTLPExact is the attribute in which logbraid's OTLP export preserves values that the protocol cannot carry, and from which
// its OTLP input restores them: an integer beyond 64 bits, a key that receivers reject, a time outside 1970 to 2262. It is
// JSON text, {"SENT KEY":{"OWN KEY":VALUE}}, with the time under the sent key "".
const OTLPExact = "logbraid.exact"
