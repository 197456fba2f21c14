package unixuser

import (
	"cmp"
	"os"
	"slices"
	"strings"
)

// IsOverflow reports whether the number can stand for any of several accounts. In a user namespace, the kernel shows
// one number for all accounts that are not mapped into it (user_namespaces(7)).
func (id ID) IsOverflow() bool {
	mapping, err := os.ReadFile("/proc/self/uid_map")
	if err != nil { // the kernel has no user namespaces
		return false
	}
	if slices.Equal(strings.Fields(string(mapping)), []string{"0", "0", "4294967295"}) { // all accounts
		return false
	}
	number, _ := os.ReadFile("/proc/sys/kernel/overflowuid") // a unit can hide it, and hardly anybody changes it
	return string(id) == cmp.Or(strings.TrimSpace(string(number)), "65534")
}
