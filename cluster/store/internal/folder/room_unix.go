//go:build linux || darwin

package folder

import "golang.org/x/sys/unix"

// MeasureRoom returns how many octets and files the folder's file system has free for this user, and how many in all. One
// that does not count files returns none of them.
func (f *Folder) MeasureRoom() (free, all [2]uint64, err error) {
	var s unix.Statfs_t
	err = unix.Statfs(f.Root, &s)
	return [2]uint64{s.Bavail * uint64(s.Bsize), s.Ffree}, [2]uint64{s.Blocks * uint64(s.Bsize), s.Files}, err
}
