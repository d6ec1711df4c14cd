package embedded

import (
	"context"
	"errors"
	"io"
	"reflect"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The methods are found by reflection, so a new one is covered too.
func TestEveryMethodReportsNilMaster(t *testing.T) {
	for name, m := range map[string]*Master{"nil": nil, "zero": {}} {
		for method, call := range reflect.ValueOf(m).Methods() {
			t.Run(name+"/"+method.Name, func(t *testing.T) {
				results, recovered := callWithZeroValues(t.Context(), call)
				got, _ := recovered.(error)
				canFail := false
				for i := range call.Type().NumOut() {
					result := call.Type().Out(i)
					canFail = canFail || result == reflect.TypeFor[error]() || result == reflect.TypeFor[*Cmd]()
				}
				if canFail && recovered != nil {
					t.Fatalf("got the panic %v, want an error", recovered)
				}
				for _, result := range results {
					switch result := result.Interface().(type) {
					case error:
						got = result
					case *Cmd:
						got = result.Run()
					}
				}
				if !errors.Is(got, errNilMaster) {
					t.Errorf("got %v, want %v", got, errNilMaster)
				}
			})
		}
	}
}

func callWithZeroValues(ctx context.Context, call reflect.Value) (results []reflect.Value, recovered any) {
	defer func() { recovered = recover() }()
	var args []reflect.Value
	for parameter := range call.Type().Ins() {
		if parameter == reflect.TypeFor[context.Context]() {
			args = append(args, reflect.ValueOf(ctx))
		} else {
			args = append(args, reflect.Zero(parameter))
		}
	}
	if call.Type().IsVariadic() {
		return call.CallSlice(args), nil
	}
	return call.Call(args), nil
}

// A goroutine that already reads the command's pipe must not hang.
func TestCommandOfNilMasterClosesItsPipes(t *testing.T) {
	var m *Master
	cmd := m.Command(t.Context(), "load", "true")
	stdout := testutil.Value(cmd.StdoutPipe())
	if err := cmd.Start(); !errors.Is(err, errNilMaster) {
		t.Fatalf("got %v, want %v", err, errNilMaster)
	}
	if _, err := io.ReadAll(stdout); err == nil {
		t.Error("the pipe can be read, want it closed")
	}
}

func TestDeferredCloseOfNilMasterKeepsThePanic(t *testing.T) {
	defer func() {
		if got := recover(); got != "boom" {
			t.Errorf("got the panic %v, want boom", got)
		}
	}()
	var m *Master
	defer m.Close(t.Context())
	panic("boom")
}
