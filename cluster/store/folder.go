package store

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"net/url"
	"path/filepath"
	"strings"
	"syscall"

	"sluice/cluster/store/internal/folder"
)

// diskRequests is how many requests may be at a disk at once: 32. A system call cannot be cancelled, so
// this bounds the threads that a disk holds while it hangs.
const diskRequests = 32

// A disk is a Store in a folder of this host.
type disk struct {
	name, prefix string
	folder       *folder.Folder
	slots        chan struct{}
}

func openFolder(c Config, u *url.URL) (Store, error) {
	if u.Host != "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" || !filepath.IsAbs(u.Path) {
		return nil, errors.New(`url: write a folder with three slashes and its whole path, as in "file:///var/lib/sluice"`)
	}
	for _, s3 := range [][2]string{
		{"bucket", c.Bucket}, {"region", c.Region}, {"access_key", c.AccessKey}, {"secret_key", c.SecretKey}, {"ca", c.CA},
	} {
		if s3[1] != "" {
			return nil, errors.New(s3[0] + ": only a bucket has one, and this store is a folder")
		}
	}
	if c.Role {
		return nil, errors.New("credentials: only a bucket has them, and this store is a folder")
	}
	prefix := c.prefix()
	if prefix != "" && !folder.ValidName(strings.TrimSuffix(prefix, "/")) {
		return nil, errors.New(`prefix: in a folder it may only have letters, digits and "/-._", and no part may begin with a dot`)
	}
	return &disk{c.Name, prefix, &folder.Folder{Root: filepath.Clean(u.Path)}, make(chan struct{}, diskRequests)}, nil
}

func (d *disk) Name() string { return d.name }

func (d *disk) Put(ctx context.Context, name string, data []byte) error {
	_, err := askDisk(ctx, d, func() (struct{}, error) { return struct{}{}, d.folder.Put(d.prefix+name, data) })
	return err
}

func (d *disk) Get(ctx context.Context, name string) ([]byte, error) {
	return askDisk(ctx, d, func() ([]byte, error) { return d.folder.Get(d.prefix + name) })
}

func (d *disk) GetFirst(ctx context.Context, name string, n int) ([]byte, error) {
	return askDisk(ctx, d, func() ([]byte, error) { return d.folder.GetFirst(d.prefix+name, int64(n)) })
}

func (d *disk) List(ctx context.Context, prefix, after string) ([]string, error) {
	return d.ListPage(ctx, prefix, after, math.MaxInt)
}

func (d *disk) ListPage(ctx context.Context, prefix, after string, limit int) ([]string, error) {
	names, err := askDisk(ctx, d, func() ([]string, error) { return d.folder.ListPage(d.prefix+prefix, d.prefix+after, limit) })
	for i := range names {
		names[i] = names[i][len(d.prefix):]
	}
	return names, err
}

func (d *disk) Delete(ctx context.Context, name string) error {
	_, err := askDisk(ctx, d, func() (struct{}, error) { return struct{}{}, d.folder.Delete(d.prefix + name) })
	return err
}

// PutOriginal and IsCopy are those of folder.Folder, for package storemark.
func (d *disk) PutOriginal(ctx context.Context, name string) error {
	_, err := askDisk(ctx, d, func() (struct{}, error) { return struct{}{}, d.folder.PutOriginal(d.prefix + name) })
	return err
}

func (d *disk) IsCopy(ctx context.Context, name string) (bool, error) {
	return askDisk(ctx, d, func() (bool, error) { return d.folder.IsCopy(d.prefix + name) })
}

// MeasureRoom is that of folder.Folder, for package storewatch.
func (d *disk) MeasureRoom(ctx context.Context) (free, all [2]uint64, err error) {
	room, err := askDisk(ctx, d, func() (room [2][2]uint64, err error) {
		room[0], room[1], err = d.folder.MeasureRoom()
		return room, err
	})
	return room[0], room[1], err
}

// askDisk calls request, but returns when ctx ends even if the disk hangs.
func askDisk[T any](ctx context.Context, d *disk, request func() (T, error)) (none T, err error) {
	if ctx.Err() != nil {
		return none, explainDisk(ctx.Err())
	}
	select {
	case d.slots <- struct{}{}:
	case <-ctx.Done():
		return none, explainDisk(ctx.Err())
	}
	var value T
	done := make(chan error, 1) // so that a late answer can still exit
	go func() {
		defer func() { <-d.slots }()
		var err error
		value, err = request()
		done <- err
	}()
	select {
	case err := <-done:
		return value, explainDisk(err)
	case <-ctx.Done():
		return none, explainDisk(ctx.Err())
	}
}

// dropIn is the remedy for what the packaged unit forbids.
const dropIn = "Under systemd, install the drop-in state.conf: docs/install.md#add-a-store."

// explainDisk turns an error of the file system into an *Error or ErrNone. nil stays nil.
func explainDisk(err error) error {
	var e Error
	switch {
	case err == nil:
		return nil
	case errors.Is(err, folder.ErrNone):
		return ErrNone
	case errors.Is(err, folder.ErrNoRoot):
		e = Error{Problem: "the folder does not exist", Remedy: "Create it, or mount its disk. " + dropIn}
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		e = Error{Problem: full.Problem, Remedy: "Make room on its disk, or shorten tracking.keep.", IsFull: true}
	case errors.Is(err, syscall.EROFS):
		e = Error{Problem: "the folder is read-only", Remedy: "Mount its disk for writing. " + dropIn}
	case errors.Is(err, fs.ErrPermission):
		e = Error{Problem: "the program may not use the folder", Remedy: "Give the folder and all in it to the user who runs Sluice."}
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		e = Error{Problem: gone.Problem, Remedy: "Its disk is overloaded or has a fault: look at the system's log."}
	default:
		e = Error{Problem: "the folder cannot be used", Remedy: "The log has the reason. Look at the system's log too."}
	}
	e.Err = err
	return &e
}
