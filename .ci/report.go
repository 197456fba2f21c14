// Command report reads the output of "go test -json" and prints what plain "go
// test" would have printed, with a count of the packages that are done, and without
// those that have no tests. A package fails if one of its tests was skipped for
// a reason that is not allowed, since nobody notices a skipped test in a
// successful run.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

// An event is one line of "go test -json" (go doc test2json).
type event struct {
	Action     string
	Package    string
	ImportPath string // in events of the build
	Test       string
	Output     string
	Elapsed    float64 // in seconds
}

// A line is one piece of output, and the test that printed it, if any.
type line struct{ test, text string }

// A result has the output and the outcomes of one package until it ends.
type result struct {
	lines   []line
	outcome map[string]string // by test: pass, fail or skip; missing while it runs
	skipped []string          // tests, in order
}

// A report converts events to text.
type report struct {
	out      io.Writer
	outcomes io.Writer // gets a line for each test: "pass", "fail", or "skip" and the reason; and one with "took"
	allowed  []string  // prefixes of allowed reasons
	open     map[string]*result
	packages int // how many have tests; 0 if that is unknown
	done     int // how many of them have ended
	failed   bool
}

func main() {
	allow := flag.String("allow", "", "prefixes of the reasons for which a test may be skipped, separated by commas")
	file := flag.String("outcomes", os.DevNull, "a file to which a line is added for each test")
	packages := flag.Int("packages", 0, "the number of packages with tests")
	flag.Parse()
	outcomes, err := os.OpenFile(*file, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		fmt.Fprintln(os.Stderr, "report:", err)
		os.Exit(1)
	}
	r := &report{out: os.Stdout, outcomes: outcomes, allowed: strings.Split(*allow, ","), open: map[string]*result{}, packages: *packages}
	if err := r.read(os.Stdin); err != nil {
		fmt.Fprintln(os.Stderr, "report:", err)
		os.Exit(1)
	}
	if r.failed {
		fmt.Fprintln(r.out, "FAIL")
		os.Exit(1)
	}
}

// read reads all events. Input that is not an event is an error, since then go
// test itself failed.
func (r *report) read(in io.Reader) error {
	events := json.NewDecoder(bufio.NewReader(in))
	for {
		var e event
		if err := events.Decode(&e); err == io.EOF {
			break
		} else if err != nil {
			return fmt.Errorf("read events: %w", err)
		}
		r.add(e)
	}
	for name := range r.open {
		return fmt.Errorf("package %s never ended", name)
	}
	return nil
}

// add adds an event to its package, and prints the package if it has ended.
func (r *report) add(e event) {
	switch e.Action {
	case "build-output":
		fmt.Fprint(r.out, e.Output)
		return
	case "build-fail":
		r.failed = true
		return
	}
	res := r.open[e.Package]
	if res == nil {
		res = &result{outcome: map[string]string{}}
		r.open[e.Package] = res
	}
	switch e.Action {
	case "output":
		res.lines = append(res.lines, line{e.Test, e.Output})
	case "pass", "fail", "skip":
		if e.Test == "" {
			delete(r.open, e.Package)
			if e.Action != "skip" { // Go skips only a package without tests
				r.end(e.Package, res, e.Action)
			}
			return
		}
		res.outcome[e.Test] = e.Action
		if e.Elapsed > 0 && !strings.Contains(e.Test, "/") {
			fmt.Fprintln(r.outcomes, "took", e.Elapsed, e.Package, e.Test)
		}
		if e.Action == "skip" {
			res.skipped = append(res.skipped, e.Test)
		}
	}
}

// end prints the result of a package: the output of tests that failed or never
// ended, the tests that were skipped without an allowed reason, and go test's own last line.
func (r *report) end(name string, res *result, outcome string) {
	var last string
	for _, l := range res.lines {
		switch {
		case l.test == "" && strings.Contains(l.text, "\t"+name):
			last = l.text
		case l.test == "" && l.text != "PASS\n",
			res.outcome[l.test] == "fail" && !strings.HasPrefix(l.text, "=== "),
			l.test != "" && res.outcome[l.test] == "":
			fmt.Fprint(r.out, l.text)
		}
	}
	for _, test := range res.skipped {
		reason := res.reason(test)
		if r.allows(reason) {
			fmt.Fprintln(r.outcomes, "skip", reason)
			continue
		}
		res.outcome[test] = "fail"
		fmt.Fprintf(r.out, "--- FAIL: %s skipped itself: %s\n", test, reason)
		outcome = "fail"
		last = "FAIL\t" + name + "\n"
	}
	r.done++
	// A package without tests ends here too if it does not compile, so the count can pass the total.
	if r.done <= r.packages && last != "" {
		fmt.Fprintf(r.out, "%3d/%d ", r.done, r.packages)
	}
	fmt.Fprint(r.out, last)
	if outcome == "fail" {
		r.failed = true
		if !slices.Contains(slices.Collect(maps.Values(res.outcome)), "fail") {
			res.outcome[name] = "fail" // it did not compile, or ended early
		}
	}
	for _, outcome := range res.outcome {
		if outcome != "skip" {
			fmt.Fprintln(r.outcomes, outcome)
		}
	}
}

// place matches the file and line that testing puts before a log entry.
var place = regexp.MustCompile(`^\s*[^\s:]+\.go:[0-9]+: `)

// reason returns the test's last log entry, which says why it was skipped.
func (res *result) reason(test string) string {
	reason := "no reason given"
	for _, l := range res.lines {
		if l.test == test && place.MatchString(l.text) {
			reason = strings.TrimSpace(place.ReplaceAllString(l.text, ""))
		}
	}
	return reason
}

// allows reports whether a test may be skipped for the reason.
func (r *report) allows(reason string) bool {
	for _, prefix := range r.allowed {
		if prefix != "" && strings.HasPrefix(reason, prefix) {
			return true
		}
	}
	return false
}
