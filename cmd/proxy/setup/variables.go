package setup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
)

// variablePrefix begins the variables that stand for setup's flags in a container. SLUICE_ is for keys of the configuration.
const variablePrefix = "SETUP_"

func nameVariable(flag string) string {
	return variablePrefix + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// replaceFlags returns a message with variables in place of setup's flags.
func replaceFlags(message string) string {
	for _, f := range new(Answers).listFields() {
		message = strings.ReplaceAll(message, "--"+f.flag, nameVariable(f.flag))
	}
	return message
}

// readVariables returns the checked answers of a container's environment. Clamd and Spamd are addresses or empty.
func readVariables(environ []string) (a Answers, err error) {
	var domains string
	known := map[string]*string{nameVariable("domains"): &domains, passedVariable: new(string)}
	for _, f := range a.listFields() {
		if f.value != &a.Learn && f.value != &a.Dovecot { // these need the host's files
			known[nameVariable(f.flag)] = f.value
		}
	}
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		// QUIRK: "docker run --env-file" passes on quotes and spaces at the end.
		value = strings.Trim(strings.TrimSpace(value), `"'`)
		if answer := known[name]; answer != nil {
			*answer = value
		} else if strings.HasPrefix(name, variablePrefix) && value != "" {
			return a, fmt.Errorf("the variable %q is unknown. Remove it, or use one of %s", name, strings.Join(slices.Sorted(maps.Keys(known)), ", "))
		}
	}
	a.Domains = strings.FieldsFunc(domains, func(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) })
	a.Store = cmp.Or(a.Store, storeNothing)
	if url, _ := parseLLMURL(a.LLMURL); a.LLMURL == "" || url == no { // one variable turns the model off
		a = a.withoutLLM()
	}
	err = a.checkVariables()
	return a, err
}

func (a *Answers) checkVariables() error {
	switch {
	case len(a.Domains) == 0:
		return fmt.Errorf("%s is not set. Name the domains that you receive mail for: %[1]s=example.test,other.test", nameVariable("domains"))
	case a.Server == "":
		return fmt.Errorf("%s is not set. Name your mail server: %[1]s=mail.example.test:25", nameVariable("server"))
	}
	if err := (&Answers{Domains: a.Domains}).Check(); err != nil {
		return fmt.Errorf("%s: %w", nameVariable("domains"), err)
	}
	if err := a.Check(); err != nil {
		return errors.New(replaceFlags(err.Error()))
	}
	for flag, engine := range map[string]*string{"clamd": &a.Clamd, "spamd": &a.Spamd} {
		switch *engine {
		case yes:
			return fmt.Errorf("%s: this container has no %s. Name where it listens, as HOST:PORT", nameVariable(flag), flag)
		case no:
			*engine = ""
		}
	}
	return nil
}
