//go:build !linux

package folder

// Other systems have no watcher, so each list reads its folder.
type watcher struct{}

func openWatcher() *watcher               { return nil }
func (*watcher) close()                   {}
func (*watcher) add(string) (int32, bool) { return 0, false }
func (*watcher) remove(int32)             {}
func (*watcher) takeEvents() []event      { return nil }
