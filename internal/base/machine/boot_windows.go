package machine

import (
	"strconv"
	"unsafe"

	"golang.org/x/sys/windows"
)

// bootID returns the boot time, corrected for clock changes: setting the clock shifts BootTime and adds the same amount to
// BootTimeBias.
func bootID() string {
	var info struct { // SYSTEM_TIMEOFDAY_INFORMATION
		BootTime, CurrentTime, TimeZoneBias int64
		TimeZoneID, Reserved                uint32
		BootTimeBias, SleepTimeBias         int64
	}
	size := uint32(unsafe.Sizeof(info))
	if windows.NtQuerySystemInformation(windows.SystemTimeOfDayInformation, unsafe.Pointer(&info), size, nil) != nil {
		return ""
	}
	return strconv.FormatInt(info.BootTime-info.BootTimeBias, 16)
}
