package folder

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// readBirth returns when a file was created, or "". The time of its last change would not do: systemd changes the
// owner of all files when a service gets another user.
func readBirth(file *os.File) string {
	var s unix.Statx_t
	if unix.Statx(int(file.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_BTIME, &s) != nil || s.Mask&unix.STATX_BTIME == 0 {
		return ""
	}
	return fmt.Sprintf("%d.%09d\n", s.Btime.Sec, s.Btime.Nsec)
}
