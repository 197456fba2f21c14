//go:build integration

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"sluice/test/smtptest"
)

// sumMetric adds up the series of all pods whose name and labels begin with a match of pattern.
func (g *together) sumMetric(pattern string) (sum float64) {
	g.t.Helper()
	series := regexp.MustCompile(`(?m)^` + pattern + `.* (\S+)$`)
	for _, m := range g.members {
		answer, err := http.Get("http://" + m.admin + "/metrics")
		if err != nil {
			g.t.Fatal(err)
		}
		page, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if err != nil {
			g.t.Fatal(err)
		}
		for _, match := range series.FindAllSubmatch(page, -1) {
			n, _ := strconv.ParseFloat(string(match[1]), 64)
			sum += n
		}
	}
	return sum
}

// TestStoreCosts prints the store requests and the memory of pods, if SLUICE_STORE_COSTS
// has a duration. Pods merge objects every 5 minutes, so it should be a multiple of that.
func TestStoreCosts(t *testing.T) {
	span, _ := time.ParseDuration(os.Getenv("SLUICE_STORE_COSTS"))
	if span == 0 {
		t.Skip("long: run \"make costs\", or set SLUICE_STORE_COSTS=10m")
	}
	vault := "vault: {key: " + vaultKeyFile(t) + "}\n"
	holding := vault + strings.Replace(togetherSettings, "quarantine: sender", "quarantine: vault", 1)
	text := strings.Repeat("The minutes of the last meeting are in the folder, as agreed.\r\n", 1200) // 75 kB
	for _, c := range []struct {
		name, settings, subject string
		pods, perSecond         int
	}{
		{"idle", togetherSettings, "", 2, 0},
		{"idle with a vault", holding, "", 2, 0},
		{"mail", togetherSettings, "news", 2, 2},
		{"more mail", togetherSettings, "news", 2, 10},
		{"more pods", togetherSettings, "news", 4, 2},
		{"copies", holding + "copies: true\n", "news", 2, 2},
		{"held in the vault", holding, "offer", 2, 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s3 := smtptest.StartS3(t, "access", "secret-of-the-test", "mail")
			g := startManyTogether(t, c.pods, smtptest.StartRedis(t), c.settings+storeSecret+fmt.Sprintf(
				"stores: [{name: s3, url: %q, bucket: mail, region: us-east-1, access_key: access, secret_key: secret-of-the-test}]\n", s3.URL))
			for _, p := range g.pods {
				go func() {
					for range p.lines { // a pod waits if nobody reads its log
					}
				}()
			}
			operations := []string{"put", "get", "list", "delete"}
			requests := func(operation string) float64 {
				return g.sumMetric(`sluice_store_requests_total\{.*operation="` + operation + `"`)
			}
			before := map[string]float64{}
			for _, operation := range operations {
				before[operation] = requests(operation)
			}
			began, messages := time.Now(), int(span.Seconds())*c.perSecond
			for n := range messages {
				time.Sleep(time.Until(began.Add(span / time.Duration(messages) * time.Duration(n))))
				from := fmt.Sprintf("a@from%d.test", n)
				client := smtptest.Dial(t, g.members[n%c.pods].smtp, fmt.Sprintf("127.%d.%d.1", 1+n/256%250, n%256))
				client.Hello()
				client.Envelope(from, fmt.Sprintf("to%d@y.test", n%100))
				if got := client.Data(strings.Replace(mailOf(from, fmt.Sprint(n), text), "Subject: news", "Subject: "+c.subject, 1)); !strings.HasPrefix(got, "250") {
					t.Fatal(got)
				}
				client.Quit()
			}
			time.Sleep(time.Until(began.Add(span)))
			line := fmt.Sprintf("%d pods, %d messages in %v:", c.pods, messages, time.Since(began).Round(time.Second))
			for _, operation := range operations {
				line += fmt.Sprintf(" %.0f %s,", requests(operation)-before[operation], operation)
			}
			t.Logf("%s %.0f MiB resident for each pod", line, g.sumMetric("process_resident_memory_bytes")/float64(c.pods<<20))
		})
	}
}
