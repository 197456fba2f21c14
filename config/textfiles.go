package config

import (
	"bytes"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"sluice/internal/textfile"
)

// unifyConfig returns a configuration file as UTF-8 without marks. Line ends are changed only where the YAML
// parser would not know them, since those within a value belong to it.
func unifyConfig(content []byte) string {
	text := strings.TrimRight(textfile.Transcode(content), "\x1a") // QUIRK: "copy a+b" on Windows ends a file so
	if !strings.Contains(strings.TrimSpace(text), "\n") && strings.ContainsAny(strings.TrimSpace(text), "\r\u0085\u2028") && !strings.HasPrefix(text, "{") {
		return textfile.Unify(text)
	}
	// YAML 1.2 section 5.2 allows a mark, but goccy takes it for a part of the key.
	return strings.ReplaceAll(strings.TrimLeft(text, "\ufeff"), "\n\ufeff", "\n")
}

// readValueFile reads the file of ${file:PATH} or of a variable that ends in _FILE.
func readValueFile(name string) ([]byte, error) { return textfile.Read(name, textfile.MaxKey) }

// Secrets by what depends on their exact bytes. The paths may have indexes.
var (
	// sealingSecret: what was sealed or hashed with it. Any bytes work, so none may change.
	sealingSecret = regexp.MustCompile(`(^|\.)(secret|privacy\.key)([.\[]\d+]?)?$`)
	// checkedSecret: clients, which may read the same file and send its mark too.
	checkedSecret = regexp.MustCompile(`\.token$|^relay\.clients.*\.(password|value)$`)
	// password: another server, where white space may be a part of it.
	password = regexp.MustCompile(`(password|secret_key)$`)
)

// valueOfFile returns what the content of a file stands for in the setting at path. It warns of what it must not correct.
func (d *decoder) valueOfFile(content []byte, name, path string, at Position) string {
	exact := trimNewline(string(content))
	text, err := textfile.Decode(content)
	clean := textfile.Trim(text)
	isText := err == nil && !strings.ContainsFunc(clean, func(r rune) bool { return r == utf8.RuneError || unicode.IsControl(r) && !unicode.IsSpace(r) })
	unsupported := textfile.CheckEncoding(content)
	if sealingSecret.MatchString(path) {
		if isText && clean != exact || unsupported != nil {
			d.problems.warnf(at, "%s %s, which counts as a part of the secret. If the secret is in use, leave the file as it is or change to a new secret; "+
				"else save it as one line in UTF-8 without a mark", name, describeExtra(content, exact))
		}
		return exact
	}
	withBlanks := strings.TrimFunc(text, func(r rune) bool { return r == '\n' || textfile.IsInvisible(r) })
	isPassword := password.MatchString(path) && !checkedSecret.MatchString(path)
	switch isSecret := checkedSecret.MatchString(path) || isPassword; {
	case unsupported != nil:
		d.problems.errorf(at, "%s is %v", name, unsupported)
		return exact
	case clean == exact && isText, !isText && isSecret: // random bytes are a good secret
		return exact
	case !isText:
		if err == nil {
			err = &textfile.EncodingError{Kind: "binary data"}
		}
		d.problems.warnf(at, "%s: %v", name, err)
		return exact
	case checkedSecret.MatchString(path) && !strings.ContainsAny(exact, "\x00\r\n"): // no client can send these
		d.problems.warnf(at, "%s %s, which counts as a part of the secret, so clients have to send it too", name, describeExtra(content, exact))
		return exact
	case isPassword && !textfile.IsUTF16(content) && !strings.ContainsFunc(exact, textfile.IsInvisible):
		d.problems.warnf(at, "%s %s, which counts as a part of the password", name, describeExtra(content, exact))
		return exact
	case isPassword && withBlanks != clean:
		d.problems.warnf(at, "%s has white space around the password, which counts as a part of it", name)
		return withBlanks
	case lastKey(path) == "subject_mark":
		return withBlanks
	case strings.HasPrefix(path, "vault."):
		return strings.TrimSpace(string(textfile.CleanKey(content)))
	}
	return clean
}

// describeExtra says what a file has beside its secret, without a character of the secret.
func describeExtra(content []byte, exact string) string {
	switch {
	case textfile.IsUTF16(content), textfile.CheckEncoding(content) != nil:
		return "is in UTF-16 or UTF-32, with zero bytes or a byte order mark"
	case bytes.Contains(content, []byte("\ufeff")):
		return "has a byte order mark (BOM)"
	case strings.Trim(exact, "\r\n") != exact:
		return "has an empty line"
	case strings.ContainsAny(exact, "\r\u0085\u2028\u2029"):
		return "has a line end other than LF"
	case strings.TrimSpace(exact) != exact:
		return "has a space or other white space around the secret"
	}
	return "has an invisible character"
}
