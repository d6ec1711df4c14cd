package main

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// kernelCosts measures the two operations on which the cost of everyday rates depends most. A hypervisor can raise both.
func kernelCosts(_ context.Context, b *Bench) ([]Result, error) {
	const batchesPerRound = 100
	var calls, wakeUps []float64
	for range b.Rounds * batchesPerRound {
		call, err := threadMicros(1000, func() { unix.Getppid() })
		if err != nil {
			return nil, err
		}
		wakeUp, err := threadMicros(5, sleepInKernel)
		if err != nil {
			return nil, err
		}
		calls = append(calls, call)
		wakeUps = append(wakeUps, wakeUp)
	}
	return []Result{
		kernelResult("a system call (`getppid`)", median(calls)),
		kernelResult("a sleep of 1 ms and its wake-up (`nanosleep`)", median(wakeUps)),
	}, nil
}

func kernelResult(what string, micros float64) Result {
	const unit = "CPU µs of the thread"
	return Result{What: what, Got: micros, Detail: unit, BySize: []SizedFigure{{unit, micros}}}
}

// threadMicros calls op n times, and returns the thread's CPU time for each call. The batch should take less than the 10 ms
// after which Go preempts a goroutine.
func threadMicros(n int, op func()) (float64, error) {
	runtime.Gosched() // begin a new time slice
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var before, after unix.Timespec
	err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &before)
	for range n {
		op()
	}
	err = errors.Join(err, unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &after))
	if err != nil {
		return 0, fmt.Errorf("read the thread's CPU time: %w", err)
	}
	return float64(after.Nano()-before.Nano()) / 1e3 / float64(n), nil
}

// sleepInKernel makes a raw system call, because Go's scheduler would add wake-ups of its own.
func sleepInKernel() {
	length := unix.NsecToTimespec(time.Millisecond.Nanoseconds())
	_, _, _ = unix.RawSyscall(unix.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&length)), 0, 0) // EINTR is a wake-up too
}
