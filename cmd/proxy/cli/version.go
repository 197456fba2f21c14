package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"runtime"

	buildinfo "sluice/internal/version"
)

// A buildInfo is the output of "sluice version --json".
type buildInfo struct {
	Version  string `json:"version"`
	Revision string `json:"revision,omitempty"`
	Modified bool   `json:"modified,omitempty"`
	Go       string `json:"go"`
	Platform string `json:"platform"`
}

func (a *app) build() buildInfo {
	commit := buildinfo.Built()
	return buildInfo{
		Version: cmp.Or(a.version, "v"+commit.Version()), Revision: commit.Hash, Modified: commit.Changed,
		Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH,
	}
}

type versionCommand struct {
	JSON bool `help:"Print JSON."`
}

func (c *versionCommand) Run(a *app) error {
	b := a.build()
	if c.JSON {
		return json.NewEncoder(a.stdout).Encode(b)
	}
	return a.print(b.String() + "\n")
}

func (b buildInfo) String() string {
	return fmt.Sprintf("sluice %s %s %s", b.Version, b.Go, b.Platform)
}
