package plugin

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"
	"golang.org/x/sys/unix"
)

func TestMain(m *testing.M) {
	ServeIfWorker()
	if len(os.Args) == 2 && os.Args[1] == "--guest" {
		serveAsGuest()
		os.Exit(0)
	}
	helloWait, compileWait = 5*time.Minute, 5*time.Minute
	goleak.VerifyTestMain(m)
}

// serveAsGuest is a module that declares what its setting hello says, and does what a message's subject says.
func serveAsGuest() {
	send := func(kind, content string) { os.Stdout.Write(appendFrame(nil, kind, []byte(content))) }
	tell := func(v any) { send("event", string(encode(event{"told", encode(v)}))) }
	var hello struct{ Settings map[string]string }
	var seen []string
	for in := bufio.NewReader(os.Stdin); ; {
		kind, content, err := readFrame(in, 1<<30)
		if err != nil {
			return
		}
		if kind == "hello" {
			json.Unmarshal(content, &hello)
			if _, err := os.Stat(hello.Settings["unless"]); err == nil {
				os.Exit(3)
			}
			send("future", "x")
			send("hello", hello.Settings["hello"])
			if hello.Settings["deaf"] != "" {
				time.Sleep(time.Hour)
			}
			continue
		}
		if seen = append(seen, kind+" "+string(content)); kind != "end" {
			continue
		}
		order := ""
		for _, frame := range seen {
			if subject, ok := strings.CutPrefix(frame, "field subject: "); ok {
				order = subject
			}
		}
		switch order {
		case "find":
			send("future", "x")
			send("finding", `{"rule":"hit","future":1}`)
			send("finding", `{"rule":"hit"}`)
			tell(7)
		case "hang":
			time.Sleep(time.Hour)
		case "exit":
			send("finding", `{"rule":"hit"}`)
			fmt.Fprintln(os.Stderr, "secret of the message")
			os.Exit(1)
		case "term": // as many times as the setting has files
			files, _ := filepath.Glob(hello.Settings["signals"])
			if len(files) > 0 && os.Remove(files[0]) == nil {
				unix.Kill(os.Getpid(), unix.SIGTERM)
				time.Sleep(time.Hour)
			}
			send("finding", `{"rule":"hit"}`)
		case "143":
			os.Exit(143)
		case "flood":
			for {
				send("finding", `{"rule":"hit"}`)
			}
		case "large":
			send("event", strings.Repeat(" ", maxFrame+1))
		case "garbage":
			fmt.Println("secret of the message")
		case "json":
			send("finding", "secret")
		case "undeclared":
			send("finding", `{"rule":"secret"}`)
		case "topic":
			send("event", `{"topic":"a.b"}`)
		case "twice":
			fmt.Print("end 0\nfinding 14\n{\"rule\":\"hit\"}")
		case "chatty":
			for range 100 {
				tell(strings.Repeat("x", 1000))
			}
		case "self":
			var core unix.Rlimit
			unix.Getrlimit(unix.RLIMIT_CORE, &core)
			sockets := 0
			for fd := range 1024 {
				if _, err := unix.Getsockname(fd); err == nil {
					sockets++
				}
			}
			tell(fmt.Sprintf("environment %d, sockets %d, cores %t", len(os.Environ()), sockets, core.Max > 1))
		case "pids":
			child := exec.Command("/bin/sleep", "600")
			child.Start()
			tell([]int{os.Getpid(), child.Process.Pid})
		default:
			tell(seen)
		}
		send("end", "")
		seen = nil
	}
}

// Instructions for wasmGuest.
var (
	loopForEver = []byte{0x03, 0x40, 0x0c, 0, 0x0b}
	recurse     = []byte{0x10, 3}
	trap        = []byte{0x00}
	leave       = []byte{0x0f}
	// growOrTrap asks for 60 more pages, nearly 4 MiB.
	growOrTrap = []byte{0x41, 60, 0x40, 0, 0x41, 0x7f, 0x46, 0x04, 0x40, 0x00, 0x0b}
	// findIfUsed writes a finding unless this is the instance's first message.
	findIfUsed   = slices.Concat([]byte{0x20, 0, 0x04, 0x40}, writeText(2), []byte{0x0b, 0x41, 1, 0x21, 0})
	writeGarbage = writeText(3)
	floodForEver = slices.Concat([]byte{0x03, 0x40}, writeText(2), []byte{0x0c, 0, 0x0b})
)

// writeText returns the instructions that write one of wasmGuest's texts.
func writeText(i byte) []byte { return []byte{0x41, 1, 0x41, 8 * i, 0x41, 1, 0x41, 48, 0x10, 1, 0x1a} }

// wasmGuest returns a module that sends its hello, and for each message runs body and sends end. It takes a
// message for one read, and writes only if the read has returned.
func wasmGuest(body []byte) []byte {
	texts := []string{
		string(appendFrame(nil, "hello", []byte(`{"abi":1,"rules":[{"name":"hit","score":1}]}`))),
		"end 0\n", "finding 14\n{\"rule\":\"hit\"}", "no frame\n",
	}
	// Memory begins with one iovec for each text, and one for input. The count of octets goes to 48.
	data := make([]byte, 64)
	for i, text := range texts {
		binary.LittleEndian.PutUint64(data[8*i:], uint64(len(text))<<32|uint64(len(data)))
		data = append(data, text...)
	}
	binary.LittleEndian.PutUint64(data[32:], 60000<<32|1024)
	read := []byte{0x41, 0, 0x41, 32, 0x41, 1, 0x41, 48, 0x10, 0, 0x1a}
	sized := func(parts ...[]byte) []byte {
		b := slices.Concat(parts...)
		return append(binary.AppendUvarint(nil, uint64(len(b))), b...)
	}
	name := func(s string) []byte { return sized([]byte(s)) }
	wasi := name("wasi_snapshot_preview1")
	return slices.Concat([]byte("\x00asm\x01\x00\x00\x00"),
		[]byte{1}, sized([]byte{2, 0x60, 4, 0x7f, 0x7f, 0x7f, 0x7f, 1, 0x7f, 0x60, 0, 0}),
		[]byte{2}, sized([]byte{2}, wasi, name("fd_read"), []byte{0, 0}, wasi, name("fd_write"), []byte{0, 0}),
		[]byte{3}, sized([]byte{2, 1, 1}),
		[]byte{5}, sized([]byte{1, 0, 1}),
		[]byte{7}, sized([]byte{2}, name("_start"), []byte{0, 2}, name("memory"), []byte{2, 0}),
		[]byte{10}, sized([]byte{2},
			sized([]byte{1, 1, 0x7f}, read, writeText(0), []byte{0x03, 0x40}, read, body, writeText(1), []byte{0x0c, 0, 0x0b, 0x0b}),
			sized([]byte{0}, recurse, []byte{0x0b})),
		[]byte{11}, sized([]byte{1, 0, 0x41, 0, 0x0b}, sized(data)))
}
