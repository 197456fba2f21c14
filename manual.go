package sluice

import "embed"

// Manual has the pages and pictures that the console shows, under their names in the source tree. Only cmd/proxy/cli
// imports it, so that a change to a page rebuilds no package below the commands.
//
//go:embed docs README.md UPGRADING.md CHANGELOG.md SECURITY.md bench/README.md
var Manual embed.FS
