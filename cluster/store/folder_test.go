package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sluice/test/smtptest"
)

func mustOpenFolder(t *testing.T, root, prefix string) Store {
	t.Helper()
	s, err := Open(Config{Name: "disk", URL: "file://" + root, Prefix: prefix})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestFolder(t *testing.T) {
	smtptest.CheckLeaks(t)
	root := t.TempDir()
	exercise(t, mustOpenFolder(t, root, "/sluice/"))
	for _, foreign := range []string{"lost+found/1", ".unfinished-HALF", "sluice/state/a copy"} {
		os.MkdirAll(filepath.Dir(filepath.Join(root, foreign)), 0o700)
		if err := os.WriteFile(filepath.Join(root, foreign), []byte("half"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s := mustOpenFolder(t, root, "")
	if got := fmt.Sprint(s.List(t.Context(), "", "")); got != "[sluice/other/x sluice/state/b sluice/state/c/0000-end] <nil>" {
		t.Errorf("without the prefix there are %s", got)
	}
	if info, err := os.Stat(root + "/sluice/other/x"); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("others may read an object: %v, %v", info, err)
	}
	if err := s.Delete(t.Context(), "sluice/other/x"); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(root + "/sluice/other"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("an empty folder stays: %v", err)
	}
	for _, name := range []string{"../x", "a/../../x", "/x", "a//b", "", ".unfinished-HALF", "a b"} {
		_, get := s.Get(t.Context(), name)
		if s.Put(t.Context(), name, nil) == nil || get == nil || get == ErrNone || s.Delete(t.Context(), name) == nil {
			t.Errorf("%q is taken for a name", name)
		}
	}
}

// Lists of a folder are those of a bucket, although "/" sorts between "." and the digits.
func TestFolderListsInByteOrder(t *testing.T) {
	root := t.TempDir()
	all := []string{"a-1", "a.1/x", "a/0", "a/1/x", "a/1/y", "a/10", "a0", "b/a/x"}
	for _, name := range all {
		if err := mustOpenFolder(t, root, "p").Put(t.Context(), name, nil); err != nil {
			t.Fatal(err)
		}
	}
	s := mustOpenFolder(t, root, "p")
	beginning := rapid.Custom(func(t *rapid.T) string {
		name := rapid.SampledFrom(all).Draw(t, "name")
		return name[:rapid.IntRange(0, len(name)).Draw(t, "length")] + rapid.SampledFrom([]string{"", "", "-", "z"}).Draw(t, "end")
	})
	rapid.Check(t, func(t *rapid.T) {
		prefix, after := beginning.Draw(t, "prefix"), beginning.Draw(t, "after")
		want := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return !strings.HasPrefix(name, prefix) || name <= after })
		if got, err := s.List(context.Background(), prefix, after); err != nil || !slices.Equal(got, want) {
			t.Errorf("got %v, %v; want %v", got, err, want)
		}
		limit := rapid.IntRange(1, len(all)).Draw(t, "limit")
		if got, err := ListPage(context.Background(), s, prefix, after, limit); err != nil || !slices.Equal(got, want[:min(len(want), limit)]) {
			t.Errorf("a page is %v, %v; want the first of %v", got, err, want)
		}
	})
}

// A disk that is not mounted must not look like an empty store.
func TestFolderMissing(t *testing.T) {
	root := t.TempDir() + "/missing"
	s := mustOpenFolder(t, root, "p")
	_, get := s.Get(t.Context(), "state/a")
	_, list := s.List(t.Context(), "state/", "")
	for i, err := range []error{s.Put(t.Context(), "state/a", nil), get, list, s.Delete(t.Context(), "state/a")} {
		if fmt.Sprint(err) != "the folder does not exist" {
			t.Errorf("%s: %v", []string{"put", "get", "list", "delete"}[i], err)
		}
	}
	if _, err := os.Stat(root); err == nil {
		t.Error("the folder was created")
	}
}

func TestFolderRemovesAbandonedFiles(t *testing.T) {
	root := t.TempDir()
	for name, age := range map[string]time.Duration{"OLD": time.Hour, "OF-THE-OTHER-PROCESS": 0} {
		os.WriteFile(root+"/.unfinished-"+name, []byte("half"), 0o600)
		os.Chtimes(root+"/.unfinished-"+name, time.Time{}, time.Now().Add(-age))
	}
	if err := mustOpenFolder(t, root, "").Put(t.Context(), "a", nil); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(root); len(left) != 2 || left[0].Name() != ".unfinished-OF-THE-OTHER-PROCESS" {
		t.Errorf("left are %v, %v", left, err)
	}
}

// Deleting removes empty folders, while another process may be about to write into them.
func TestFolderSharedByTwoProcesses(t *testing.T) {
	root := t.TempDir()
	var working sync.WaitGroup
	for i := range 4 {
		s, name := mustOpenFolder(t, root, ""), fmt.Sprint("tracking/day/", i)
		working.Go(func() {
			for range 25 {
				put := s.Put(t.Context(), name, []byte(name))
				got, get := s.Get(t.Context(), name)
				_, list := s.List(t.Context(), "", "")
				if err := errors.Join(put, get, list, s.Delete(t.Context(), name)); err != nil || string(got) != name {
					t.Errorf("%s: %q, %v", name, got, errors.Unwrap(put))
					return
				}
			}
		})
	}
	working.Wait()
}

// A named pipe without a writer stands for a disk that hangs.
func TestFolderThatHangs(t *testing.T) {
	smtptest.CheckLeaks(t)
	root := t.TempDir()
	if err := syscall.Mkfifo(root+"/a", 0o600); err != nil {
		t.Fatal(err)
	}
	s := mustOpenFolder(t, root, "")
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		for len(s.(*disk).slots) == 0 {
			time.Sleep(time.Millisecond)
		}
		cancel()
	}()
	if _, err := s.Get(ctx, "a"); fmt.Sprint(err) != "the store does not answer" {
		t.Errorf("get: %v", err)
	}
	writer, err := os.OpenFile(root+"/a", os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	writer.Close()
}

func TestDiskErrorsAreExplained(t *testing.T) {
	for errno, want := range map[syscall.Errno]string{
		syscall.ENOSPC: "the store is full", syscall.EDQUOT: "the store is full", syscall.EROFS: "the folder is read-only",
		syscall.EACCES: "the program may not use the folder", syscall.EIO: "the folder cannot be used",
	} {
		e, ok := errors.AsType[*Error](explainDisk(&fs.PathError{Op: "write", Path: "/x", Err: errno}))
		if !ok || e.Problem != want || e.Remedy == "" || !errors.Is(e, errno) || e.IsFull != (want == full.Problem) {
			t.Errorf("%v: %+v, want %q", errno, e, want)
		}
	}
}

func TestOpenRefusesFolders(t *testing.T) {
	for want, c := range map[string]Config{
		"url: write a folder with three slashes":   {URL: "file://var/lib/sluice"},
		"url: write a folder with three slashes a": {URL: "file:state"},
		"bucket: only a bucket":                    {URL: "file:///var/lib/sluice", Bucket: "mail"},
		"credentials: only a bucket":               {URL: "file:///var/lib/sluice", Role: true},
		"prefix: ":                                 {URL: "file:///var/lib/sluice", Prefix: "../other"},
	} {
		if _, err := Open(c); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%+v: %v, want %s", c, err, want)
		}
	}
}
