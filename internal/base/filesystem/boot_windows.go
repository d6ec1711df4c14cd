package filesystem

import (
	"strconv"
	"unsafe"

	"golang.org/x/sys/windows"
)

// bootID is the time of the boot. Setting the clock moves BootTime, and adds as much to BootTimeBias.
func bootID() string {
	var info struct { // SYSTEM_TIMEOFDAY_INFORMATION
		BootTime, CurrentTime, TimeZoneBias int64
		TimeZoneID, Reserved                uint32
		BootTimeBias, SleepTimeBias         int64
	}
	if windows.NtQuerySystemInformation(windows.SystemTimeOfDayInformation, unsafe.Pointer(&info), uint32(unsafe.Sizeof(info)), nil) != nil {
		return ""
	}
	return strconv.FormatInt(info.BootTime-info.BootTimeBias, 16)
}
