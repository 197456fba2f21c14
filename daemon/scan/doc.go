// Package scan judges messages in files as they would be judged on their way, for "sluice scan". The command's flags
// are in cmd/proxy/cli/scan.go.
//
//	read.go     reads the files that a command names, with a line of progress; other commands use it too
//	scanner.go  the sender, and the recipients in classes
//	judge.go    one transaction for each class
//	print.go    the result for people; json.go: for scripts
package scan
