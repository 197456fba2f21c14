package folder

import (
	"errors"
	"os"
	"testing"
	"time"
)

func TestMoveWaitsForAFolderThatIsBeingMade(t *testing.T) {
	f := &Folder{Root: t.TempDir()}
	draft, done := f.locate(unfinished), make(chan error, 1)
	f.mu.Lock() // as makeFolders between Mkdir and its sync
	if err := errors.Join(os.Mkdir(f.locate("new"), 0o700), os.WriteFile(draft, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	go func() { done <- f.move(draft, "new/a") }()
	select {
	case err := <-done:
		t.Fatalf("it has returned %v before the folder was on the disk", err)
	case <-time.After(200 * time.Millisecond):
	}
	f.mu.Unlock()
	if err := <-done; err != nil {
		t.Error(err)
	}
}
