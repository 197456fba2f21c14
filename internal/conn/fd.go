package conn

import (
	"io"
	"net"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The descriptors of package net never block, so these calls return as soon as the kernel has
// copied the data. They do not notify Go's scheduler, whose work around a call that might block
// costs more than most of these calls. They are the calls for sockets, as read and writev take a
// detour through the kernel's code for files.

// maxPieces is the largest number of pieces that writeFD writes at once: 16. Trace fields, the
// chunks of a window and the terminator are seven pieces.
const maxPieces = 16

// readFD reads into p what has arrived. If nothing has, it returns ErrWouldBlock.
func readFD(fd uintptr, p []byte) (int, error) {
	for {
		n, _, errno := unix.RawSyscall6(unix.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)), 0, 0, 0)
		switch {
		case errno == unix.EINTR:
		case errno == unix.EAGAIN:
			return 0, ErrWouldBlock
		case errno != 0:
			return 0, os.NewSyscallError("read", errno)
		case n == 0:
			return 0, io.EOF
		default:
			return int(n), nil
		}
	}
}

// writeFD writes as much of bufs as there is room for. If there is none, it returns ErrWouldBlock.
func writeFD(fd uintptr, bufs net.Buffers) (int, error) {
	var pieces [maxPieces]unix.Iovec
	n := 0
	for _, b := range bufs[:min(len(bufs), maxPieces)] {
		if len(b) > 0 {
			pieces[n].Base = unsafe.SliceData(b)
			pieces[n].SetLen(len(b))
			n++
		}
	}
	for n > 0 {
		written, errno := sendPieces(fd, pieces[:n])
		switch {
		case errno == unix.EINTR:
		case errno == unix.EAGAIN:
			return 0, ErrWouldBlock
		case errno != 0:
			return 0, os.NewSyscallError("write", errno)
		default:
			return int(written), nil
		}
	}
	return 0, nil
}

// sendPieces sends pieces, at least one, in one system call.
func sendPieces(fd uintptr, pieces []unix.Iovec) (written uintptr, errno unix.Errno) {
	if len(pieces) == 1 {
		written, _, errno = unix.RawSyscall6(unix.SYS_SENDTO, fd, uintptr(unsafe.Pointer(pieces[0].Base)), uintptr(pieces[0].Len), unix.MSG_NOSIGNAL, 0, 0)
		return written, errno
	}
	message := unix.Msghdr{Iov: &pieces[0]}
	message.SetIovlen(len(pieces))
	written, _, errno = unix.RawSyscall(unix.SYS_SENDMSG, fd, uintptr(unsafe.Pointer(&message)), unix.MSG_NOSIGNAL)
	return written, errno
}

// countAcknowledged returns the number of octets that the peer's TCP has acknowledged, or -1 if the
// socket does not tell.
func countAcknowledged(fd uintptr) int64 {
	var info unix.TCPInfo
	size := uint32(unix.SizeofTCPInfo)
	_, _, errno := unix.RawSyscall6(unix.SYS_GETSOCKOPT, fd, unix.IPPROTO_TCP, unix.TCP_INFO, uintptr(unsafe.Pointer(&info)), uintptr(unsafe.Pointer(&size)), 0)
	// Emulators and sandboxes leave the count out, or at 0. Whoever has answered a greeting has acknowledged more.
	if errno != 0 || info.Bytes_acked == 0 {
		return -1
	}
	return int64(info.Bytes_acked)
}

// hasEnded reports whether a FIN or a reset has arrived, even behind unread octets.
func hasEnded(fd uintptr) bool {
	for {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
		if err != unix.EINTR {
			return n > 0
		}
	}
}

// peekFD returns nil if a read would return an octet or the end, ErrWouldBlock if it would
// wait, or the error with which it would fail.
func peekFD(fd uintptr) error {
	var b [1]byte
	for {
		_, _, errno := unix.RawSyscall6(unix.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(&b)), 1, unix.MSG_PEEK|unix.MSG_DONTWAIT, 0, 0)
		switch {
		case errno == unix.EINTR:
		case errno == unix.EAGAIN:
			return ErrWouldBlock
		case errno != 0:
			return os.NewSyscallError("recvfrom", errno)
		default:
			return nil
		}
	}
}
