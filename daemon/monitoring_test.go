package daemon

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// seriesIn finds a metric and the labels in braces after it.
var seriesIn = regexp.MustCompile(`(sluice_[a-z_]+)(?:\{([^}]*)\})?`)

// Alerts and dashboards use only metrics and labels that the program has.
func TestMonitoringNamesRealMetrics(t *testing.T) {
	found := 0
	for _, pattern := range []string{"../deploy/alerts/*.yaml", "../deploy/dashboards/*.json", "../deploy/chart/templates/*.yaml"} {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Fatal(pattern, err)
		}
		for _, file := range files {
			text := strings.ReplaceAll(page(t, file), `\"`, `"`)
			for _, series := range seriesIn.FindAllStringSubmatch(text, -1) {
				found++
				name := series[1]
				i := slices.IndexFunc(metricDocs, func(m metricDoc) bool {
					return m.name == name || m.kind == "histogram" && strings.HasPrefix(name, m.name+"_")
				})
				if i < 0 {
					t.Errorf("%s: there is no metric %s", file, name)
					continue
				}
				known := append(strings.Split(metricDocs[i].labels, ", "), "le", "instance", "job")
				for _, label := range regexp.MustCompile(`(\w+)(?:=|!=|=~|!~)"`).FindAllStringSubmatch(series[2], -1) {
					if !slices.Contains(known, label[1]) {
						t.Errorf("%s: %s has no label %s", file, name, label[1])
					}
				}
			}
		}
	}
	if found < 50 {
		t.Errorf("found only %d", found)
	}
}
