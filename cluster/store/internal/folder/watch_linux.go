package folder

import (
	"encoding/binary"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// A watcher learns from inotify what changes in folders.
type watcher struct {
	fd      int
	cleanup runtime.Cleanup // a Folder is never closed
	buffer  [16 << 10]byte
}

// openWatcher returns nil if the system gives none.
func openWatcher() *watcher {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil
	}
	w := &watcher{fd: fd}
	w.cleanup = runtime.AddCleanup(w, func(fd int) { _ = unix.Close(fd) }, fd)
	return w
}

func (w *watcher) close() {
	w.cleanup.Stop()
	_ = unix.Close(w.fd)
}

// localSystems are the file systems that no other host changes. inotify knows nothing of other hosts.
var localSystems = []uint32{
	unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC, unix.TMPFS_MAGIC, unix.OVERLAYFS_SUPER_MAGIC,
	0x2fc12fc1, // ZFS
}

// add watches a folder, if it is on a local file system and not yet watched under another path.
func (w *watcher) add(path string) (watch int32, ok bool) {
	var system unix.Statfs_t
	if unix.Statfs(path, &system) != nil || !slices.Contains(localSystems, uint32(system.Type)) {
		return 0, false
	}
	n, err := unix.InotifyAddWatch(w.fd, path, unix.IN_MASK_CREATE|unix.IN_MOVE|unix.IN_CREATE|unix.IN_DELETE|unix.IN_DELETE_SELF|unix.IN_MOVE_SELF)
	return int32(n), err == nil
}

func (w *watcher) remove(watch int32) { _, _ = unix.InotifyRmWatch(w.fd, uint32(watch)) } // fails if its folder is gone

// takeEvents returns all that has happened since the last call.
func (w *watcher) takeEvents() (all []event) {
	for {
		n, err := unix.Read(w.fd, w.buffer[:])
		if err == unix.EAGAIN {
			return all
		} else if err != nil {
			return []event{{watch: anyWatch}}
		}
		for b := w.buffer[:n]; len(b) > 0; { // each is a struct inotify_event
			mask, end := binary.NativeEndian.Uint32(b[4:]), unix.SizeofInotifyEvent+binary.NativeEndian.Uint32(b[12:])
			e := event{watch: int32(binary.NativeEndian.Uint32(b)), came: mask == unix.IN_MOVED_TO}
			if e.came || mask == unix.IN_MOVED_FROM || mask == unix.IN_DELETE { // objects come by a rename; what is created may be a link
				e.name = strings.TrimRight(string(b[unix.SizeofInotifyEvent:end]), "\x00")
			}
			all, b = append(all, e), b[end:]
		}
	}
}
