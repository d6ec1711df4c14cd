// Crash ends as its argument says. If it needs a signal for that, it first prints a line.
package main

import (
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"time"
)

var kept []byte

func idle() {
	os.Stdout.WriteString("ready\n")
	time.Sleep(time.Hour)
}

func busy() {
	os.Stdout.WriteString("ready\n")
	for {
		_ = time.Now()
	}
}

func sleep()         { time.Sleep(time.Hour) }
func block()         { select {} }
func ping(n int) int { return pong(n) + 1 }
func pong(n int) int { return leaf(n) + ping(n+1) }
func leaf(n int) int { return len(strconv.Quote(strconv.Itoa(n))) }
func store(p *int)   { *p = 1 }
func repeat(n int)   { kept = []byte(strings.Repeat("x", n)) }
func unlock()        { new(sync.Mutex).Unlock() }

func write(m map[int]int) {
	for n := 0; ; n++ {
		m[n%100] = n
	}
}

func main() {
	how, many := strings.CutSuffix(os.Args[1], " among many")
	for i := 0; many && i < 5; i++ {
		if how == "deadlock" {
			go func() { select {} }()
		} else {
			go sleep()
		}
	}
	switch how {
	case "idle":
		idle()
	case "busy":
		busy()
	case "deadlock":
		block()
	case "overflow":
		size, _ := strconv.Atoi(os.Args[2])
		debug.SetMaxStack(1 << (16 + size))
		ping(0)
	case "map":
		m := map[int]int{}
		go write(m)
		go write(m)
	case "nil":
		go store(nil)
	case "library":
		repeat(-1)
	case "unlock":
		unlock()
	}
	sleep()
}
