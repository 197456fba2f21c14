package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// isConfigured reports whether the host has another configuration than the packaged one.
func (h *Host) isConfigured() bool {
	text, err := os.ReadFile(h.path(ConfigFile))
	return !errors.Is(err, os.ErrNotExist) && !sampleLines.Match(text)
}

// readInstalled returns the configuration that a flag is to change.
func readInstalled(h *Host, flag string) (string, error) {
	text, err := os.ReadFile(h.path(ConfigFile))
	if strings.HasPrefix(string(text), containerMark) {
		err = fmt.Errorf("each start of this container writes %s anew. Set its variables instead, such as %s", ConfigFile, nameVariable(flag))
	}
	return string(text), err
}

// replaceConfig replaces the configuration at once, unless somebody has changed it. Its owner and mode stay, and so does a link to it.
func replaceConfig(h *Host, old, next string) error {
	name, err := filepath.EvalSymlinks(h.path(ConfigFile))
	if err != nil {
		return err
	}
	info, err := os.Stat(name)
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	return placeFile(name, []byte(next), info.Mode(), int(owner.Gid), func(from, to string) error {
		if text, err := os.ReadFile(to); err != nil || string(text) != old {
			return cmp.Or(err, fmt.Errorf("%s was changed in the meantime", ConfigFile))
		}
		if err := os.Chown(from, int(owner.Uid), -1); err != nil {
			return err
		}
		return os.Rename(from, to)
	})
}

// changeConfig replaces the configuration if next loads, with all the files that it names.
func (w *writer) changeConfig(old, next string) error {
	if _, err := loadText(next, nil); err != nil {
		return err
	}
	if err := replaceConfig(w.host, old, next); err != nil {
		return err
	}
	w.undo = append(w.undo, func() error { return replaceConfig(w.host, next, old) })
	return nil
}

func reloadIfRunning(ctx context.Context, h *Host) (isRunning bool, err error) {
	ctx = context.WithoutCancel(ctx) // else it would be unknown which file is in force
	if _, err := h.Run(ctx, nil, "systemctl", "is-active", "--quiet", "sluice.service"); err != nil {
		return false, nil
	}
	if _, err := h.Run(ctx, nil, "systemctl", "reload", "sluice.service"); err != nil {
		return true, fmt.Errorf("the service does not take the new file (%w). \"journalctl -u sluice\" has the reason", err)
	}
	return true, nil
}

func describeReload(isRunning bool) string {
	if isRunning {
		return "That is in force now."
	}
	return "That takes effect at the next start, as sluice.service does not run. If Sluice runs in another way: sluice reload"
}

// lacksGroup reports whether the service is known not to be in a group.
func lacksGroup(ctx context.Context, h *Host, group string) bool {
	groups, err := h.Run(ctx, nil, "systemctl", "show", "--property=SupplementaryGroups", "--value", "sluice.service")
	return err == nil && !slices.Contains(strings.Fields(groups), group)
}
