"""The path of a logging call, from Logger.callHandlers to logbraid's handler.

It makes each call one record, after the program's handlers and masks have had it. It withholds a record that cannot be
masked, and warns of calls that do not reach the log.
"""
