package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"sluice/daemon/process"
	"sluice/internal/manual"
)

const (
	stateDropIn   = "/etc/systemd/system/sluice.service.d/state.conf"
	stateSettings = "StateDirectory=sluice\nStateDirectoryMode=0700"
	// privateFolder is where systemd has stateFolder for a dynamic user. Only root may enter its parent.
	privateFolder = "/var/lib/private/sluice"
	// mountPoint's parent covers that parent within the running service. It has to stay while that runs.
	mountPoint = "/run/sluice-private/sluice"

	// upgradeWait bounds the wait for a new process: 90 s, as the old one gives it up after 60.
	upgradeWait = 90 * time.Second
	pollEvery   = 100 * time.Millisecond
	// showTries is how often systemd is asked before a property counts as unknown: 3.
	showTries = 3
)

var (
	errNotUpgraded   = errors.New(`no new process has taken over; "journalctl -u sluice" has the reason`)
	errMayBeUpgraded = errors.New("it is not known whether a new process has taken over")
)

// installStore puts next in force by live upgrades: a reload opens no store, and a restart would forget what is to be stored.
func (c *Addition) installStore(ctx context.Context, old, next string, out io.Writer) error {
	h, w := c.plan.host, &writer{host: c.plan.host}
	ctx = context.WithoutCancel(ctx) // else it would be unknown which file is in force
	err := c.writeStore(ctx, w, old, next)
	isRunning := findProcess(ctx, h) != "" || systemctl(ctx, h, "is-active", "--quiet", "sluice.service") == nil
	if err == nil && isRunning {
		fmt.Fprintln(out, "Handing over to a new process. Messages under way finish first.")
		err = upgradeLive(ctx, h)
	}
	if errors.Is(err, errMayBeUpgraded) { // it may be storing mail already
		return fmt.Errorf("%w, so %s keeps the store. Before you restart, run this command again to check that", err, ConfigFile)
	}
	if err != nil {
		return errors.Join(err, cmp.Or(w.takeBack(), errors.New(ConfigFile+" is as it was, and the service was not restarted")))
	}
	if isRunning && c.addsFolder {
		// A process takes minutes to store all that it has inherited, but does so at once when it ends.
		if err = upgradeLive(ctx, h); err == nil && !h.hasStoredData() {
			err = errors.New(stateFolder + " is still empty")
		}
		if err != nil {
			return fmt.Errorf("the store is added, but may not have everything yet: %w. Look at \"sluice status\" before you restart", err)
		}
	}
	if isRunning {
		fmt.Fprintln(out, describeReload(true))
	} else {
		fmt.Fprintln(out, "That takes effect at the next start, as sluice.service does not run.")
	}
	fmt.Fprintf(out, "Back up the store, and %s, without which nobody can read it: %s/backup.md\n", configFolder, manual.Folder)
	return nil
}

// writeStore changes the configuration last, so that the service can start whenever setup is cut off.
func (c *Addition) writeStore(ctx context.Context, w *writer, old, next string) error {
	h := w.host
	if c.addsFolder {
		reloadUnits := func() error { return systemctl(ctx, h, "daemon-reload") }
		w.undo = append(w.undo, reloadUnits)
		dropIn := file{stateDropIn, false, func() ([]byte, error) { return []byte(dropInHead + stateSettings + "\n"), nil }}
		if err := cmp.Or(w.write(dropIn, -1), reloadUnits()); err != nil {
			return err
		}
	}
	// For a reload, systemd makes the folder. And it fails for edits that could cost the new process its state, such as of a secret.
	isRunning, err := reloadIfRunning(ctx, h)
	if err != nil {
		return fmt.Errorf("first undo the edits for which \"sluice reload\" fails: %w", err)
	}
	if isRunning && c.addsFolder {
		if err := mountFolder(ctx, h); err != nil {
			return fmt.Errorf("give the running service %s: %w", stateFolder, err)
		}
	}
	for _, k := range c.keys {
		keys := &writer{host: h} // never taken back: a process that then fails may have sealed data with them
		group, err := keys.makeGroup(ctx)
		if err == nil {
			err = keys.write(k.file, group)
		}
		if err != nil {
			return fmt.Errorf("write %s: %w", k.file.name, err)
		}
	}
	return w.changeConfig(old, next)
}

// checkInForce fails if the service may lack the file's store, as after a setup that was killed before its live upgrade.
func checkInForce(ctx context.Context, h *Host) error {
	if _, err := reloadIfRunning(ctx, h); err != nil {
		return fmt.Errorf("%w. If it lacks the file's store, do not restart it: see %s/install.md#add-a-store", err, manual.Folder)
	}
	return nil
}

// mountFolder makes the mounts that StateDirectory makes at a start. All else is read-only for the service and its successors.
func mountFolder(ctx context.Context, h *Host) error {
	folder := stateFolder
	if _, err := os.Readlink(h.path(stateFolder)); err == nil {
		folder = privateFolder
	}
	mounts, err := os.ReadFile(h.path("/proc/" + findProcess(ctx, h) + "/mountinfo"))
	if err != nil || strings.Contains(string(mounts), " "+folder+" rw") {
		return err
	}
	if folder == privateFolder {
		// From version 257 on, systemd gives the folder to nobody and maps the owner in its own mount. It keeps another owner.
		if _, err := h.Run(ctx, nil, "chown", "-R", showService(ctx, h, "UID")+":"+showService(ctx, h, "GID"), folder); err != nil {
			return err
		}
		if err := new(writer).makeFolder(h.path(mountPoint)); err != nil {
			return err
		}
		if err := systemctl(ctx, h, "bind", "--read-only", "sluice.service", filepath.Dir(mountPoint), filepath.Dir(folder)); err != nil {
			return err
		}
	}
	return systemctl(ctx, h, "bind", "sluice.service", folder)
}

// upgradeLive returns when a new process serves, and the old one has ended, which passes on the history last.
// After any error but errMayBeUpgraded, the old one serves on.
func upgradeLive(ctx context.Context, h *Host) error {
	old := findProcess(ctx, h)
	if old == "" {
		return errors.New("systemd names no process of sluice.service")
	}
	status := showService(ctx, h, "StatusText")
	isStale := status == process.UpgradeFailed // an earlier attempt leaves its status
	// If systemctl fails, it may have sent the signal nevertheless.
	unsent := systemctl(ctx, h, "kill", "--kill-who=main", "--signal=USR2", "sluice.service")
	for limit := time.Now().Add(upgradeWait); ; time.Sleep(pollEvery) {
		now, isLate := findProcess(ctx, h), time.Now().After(limit)
		if now != old && now != "" {
			break
		}
		status = cmp.Or(showService(ctx, h, "StatusText"), status)
		hasFailed := status == process.UpgradeFailed
		isStale = isStale && hasFailed
		switch {
		case now == old && (hasFailed && !isStale || isLate && (hasFailed || unsent != nil)):
			return cmp.Or(unsent, errNotUpgraded)
		case isLate:
			return errMayBeUpgraded
		}
	}
	for h.has("/proc/" + old) { // its settings under shutdown bound this
		time.Sleep(pollEvery)
	}
	return nil
}

// findProcess returns the id of the service's main process, or "" if it has none or systemd does not say.
func findProcess(ctx context.Context, h *Host) string {
	return strings.TrimPrefix(showService(ctx, h, "MainPID"), "0")
}

func showService(ctx context.Context, h *Host, property string) string {
	for range showTries {
		if value, err := h.Run(ctx, nil, "systemctl", "show", "--property="+property, "--value", "sluice.service"); err == nil {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

func systemctl(ctx context.Context, h *Host, args ...string) error {
	_, err := h.Run(ctx, nil, "systemctl", args...)
	return err
}
