package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"text/tabwriter"
	"time"

	"sluice/config"
	"sluice/internal/pace"
)

// adminFlags are the flags that say at which address the running process answers commands.
type adminFlags struct {
	Admin  string `help:"Admin address of the running process. Default: admin.address of the configuration, or else 127.0.0.1:8025." placeholder:"HOST:PORT"`
	Config string `help:"Configuration file that names the admin address. Default: /etc/sluice/sluice.yaml, if it can be read." placeholder:"FILE"`

	wait time.Duration // for an answer; zero: adminWait
}

// adminWait is how long a request may take: 15 s.
const adminWait = 15 * time.Second

// adminBody is the largest answer that a command reads: 64 MiB, enough for the longest list.
const adminBody = 64 << 20

var errNoAdmin = errors.New("the configuration has no admin address")

// address returns the admin address from the flag, the file, the environment or the default.
func (f adminFlags) address(a *app) (address string, err error) {
	if address = cmp.Or(f.Admin, a.adminAddress); address != "" {
		return address, nil
	}
	// Other settings may be wrong: the process runs with older ones.
	src := config.Source{File: f.Config, Stdin: a.stdin, Environ: a.environ}
	if f.Config == "" {
		src.File, src.Stdin = "-", strings.NewReader("")
	}
	l, found := config.Load(src, nil)
	// Without a hash the file was not read. The default address may be that of another process.
	if errs, _ := found.Split(); len(errs) > 0 && (l.Hash == "" && f.Config != "" || l.Faulty("admin.address")) {
		return "", fmt.Errorf("the admin address is not known; give it with --admin, or correct this:\n%w", errs)
	}
	a.adminAddress, err = adminAddressOf(l)
	return a.adminAddress, err
}

// adminAddressOf returns where this host reaches the process that runs with a configuration.
func adminAddressOf(l *config.File) (string, error) {
	if l.Admin.Address == "" {
		return "", errNoAdmin
	}
	host, port, err := net.SplitHostPort(string(l.Admin.Address))
	if err != nil {
		return "", err
	}
	switch host {
	case "", "0.0.0.0":
		host = "127.0.0.1"
	case "::":
		host = "::1"
	}
	return net.JoinHostPort(host, port), nil
}

// A refusal is an answer of the running process with a status other than 200.
type refusal string

func (r refusal) Error() string { return string(r) }

// ask makes a request to the running process and returns the body of the answer. content may be nil.
func (f adminFlags) ask(a *app, method, path string, values url.Values, content io.Reader) (string, error) {
	address, err := f.address(a)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(a.ctx, cmp.Or(f.wait, pace.Limit(adminWait)))
	defer cancel()
	if len(values) > 0 {
		path += "?" + values.Encode()
	}
	request, err := http.NewRequestWithContext(ctx, method, "http://"+address+path, content)
	if err != nil {
		return "", err
	}
	// No proxy from the environment: only the process itself can answer.
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		if f.Config+f.Admin == "" {
			err = fmt.Errorf("%w; with --config FILE it is asked where that file says", err)
		}
		return "", fmt.Errorf("the running process does not answer: %w", err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, adminBody+1))
	if len(text) > adminBody {
		return "", fmt.Errorf("the answer is larger than %s", config.Size(adminBody))
	}
	body := strings.TrimSpace(string(text))
	if response.StatusCode == http.StatusOK {
		return body, err
	}
	var said struct{ Error string } // by the console's API
	if json.Unmarshal(text, &said) == nil && said.Error != "" {
		body = said.Error
	}
	return "", refusal(cmp.Or(body, response.Status))
}

// api makes a request to the console's API, with the parameter in as JSON unless it is nil. It
// decodes the answer into value, and also returns it as body.
func (f adminFlags) api(a *app, method, path string, values url.Values, in, value any) (body string, err error) {
	var content io.Reader
	if in != nil {
		text, err := json.Marshal(in)
		if err != nil {
			return "", err
		}
		content = bytes.NewReader(text)
	}
	if body, err = f.ask(a, method, consoleAPI+path, values, content); err != nil {
		return "", err
	}
	return body, json.Unmarshal([]byte(body), value)
}

// consoleAPI is the path under which commands reach the console's API.
const consoleAPI = "/-/api/v1"

// query makes a request whose answer is JSON. If asJSON, it prints the answer as it is. Otherwise
// it decodes the answer into value, and show prints it.
func (f adminFlags) query(a *app, path string, values url.Values, asJSON bool, value any, show func(*tabwriter.Writer)) error {
	body, err := f.ask(a, http.MethodGet, path, values, nil)
	if err != nil {
		return err
	}
	if asJSON {
		_, err = fmt.Fprintln(a.stdout, body)
		return err
	}
	if err := json.Unmarshal([]byte(body), value); err != nil {
		return fmt.Errorf("read the answer: %w", err)
	}
	out := tabwriter.NewWriter(a.stdout, 0, 0, 2, ' ', 0)
	show(out)
	return out.Flush()
}

// print makes a request and prints the answer.
func (f adminFlags) print(a *app, method, path string, values url.Values) error {
	body, err := f.ask(a, method, path, values, nil)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(a.stdout, body)
	return err
}
