package wire

// OTLPExact is the attribute in which our OTLP export keeps what the protocol cannot carry, and from which our input restores
// it: an integer beyond 64 bits, a key that receivers refuse, a time outside 1970 to 2262. It is JSON text,
// {"SENT KEY":{"OWN KEY":VALUE}}, with the time under the sent key "".
const OTLPExact = "logbraid.exact"
