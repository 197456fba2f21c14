//go:build !linux

package folder

import "os"

func readBirth(*os.File) string { return "" }
