// Package setups tests the rule of Python's setup_logging with generated programs. It needs python3 on Unix, and uses Flask if
// that Python has it.
//
// Each program configures logging in its own way. Its oracle is a twin without logbraid, in which a model does with plain logging
// what the rule allows setup_logging to do. For a program that has configured logging first and passes nothing, that is nothing.
//
// By default a few programs run. This runs enough of them to combine each choice with each other one, and TEST_SEED selects others:
//
//	TEST_LONG=1 go test -tags integration ./tests/setups
package setups
