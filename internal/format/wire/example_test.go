package wire_test

import (
	"fmt"

	"github.com/logbraid/logbraid/internal/format/wire"
)

func ExampleParseBatch() {
	b, err := wire.ParseBatch("1 run=4fK9xQ2LmP first=4211 last=4330 count=118 dropped=2 oldest=4211 crc=1a2b3c4d")
	fmt.Println(b.Run, b.First, b.Last, b.Count, err)
	_, err = wire.ParseBatch("1 run=4fK9xQ2LmP first=4211 last=4330 count=130 dropped=2 oldest=4211 crc=1a2b3c4d")
	fmt.Println(err)
	// Output:
	// 4fK9xQ2LmP 4211 4330 118 <nil>
	// parse header: count does not fit first and last
}

func ExampleSubject() {
	fmt.Println(wire.Subject("logs", "etl", "host.example.com"))
	// Output: logs.etl.host%2Eexample%2Ecom
}
