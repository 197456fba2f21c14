// Package usage writes the manual page and the completion scripts for bash and zsh from the definitions of the commands.
//
// The scripts hold all that they offer, so completing a word never runs Sluice. A value is completed by its enum or its
// placeholder: "yes|no|ADDRESS" offers yes and no, and FILE, FOLDER and PATH offer files, as do arguments with these names.
package usage

import (
	"embed"
	"io"
	"slices"
	"strings"
	"text/template"

	"github.com/alecthomas/kong"

	"sluice/internal/version"
)

//go:embed *.tmpl
var templates embed.FS

// Write writes the commands below root in one of the formats man, bash and zsh. It leaves out hidden commands and flags.
func Write(w io.Writer, format string, root *kong.Node) error {
	name := format + ".tmpl"
	t, err := template.New(name).Funcs(template.FuncMap{
		"subcommands": listSubcommands,
		"flags":       listFlags,
		"choices":     joinChoices,
		"takesFiles":  takesFiles,
		"roff":        escapeRoff,
		"paragraphs":  formatParagraphs,
		"hint":        formatHint,
		"version":     func() string { return version.Number },
	}).ParseFS(templates, name)
	if err != nil {
		return err
	}
	return t.Execute(w, root)
}

func listSubcommands(command *kong.Node) []*kong.Node {
	return slices.DeleteFunc(slices.Clone(command.Children), func(c *kong.Node) bool { return c.Hidden })
}

// listFlags returns the flags that may follow a command, including those of its parents and of its default subcommand.
func listFlags(command *kong.Node) []*kong.Flag {
	if command.DefaultCmd != nil {
		command = command.DefaultCmd
	}
	return slices.Concat(command.AllFlags(true)...)
}

// joinChoices returns the fixed values of a flag or an argument, separated by spaces.
func joinChoices(v *kong.Value) string {
	words := v.EnumSlice()
	if v.Enum == "" {
		words = strings.Split(v.Tag.PlaceHolder, "|")
	}
	isPlaceholder := func(word string) bool { return word == strings.ToUpper(word) }
	return strings.Join(slices.DeleteFunc(words, isPlaceholder), " ")
}

// takesFiles reports whether a flag or an argument names files or folders.
func takesFiles(v *kong.Value) bool {
	kind := strings.ToUpper(v.Name)
	if v.Flag != nil {
		kind, _, _ = strings.Cut(v.Flag.PlaceHolder, "|")
	}
	return kind == "FILE" || kind == "FOLDER" || kind == "PATH"
}

// Some formatters turn hyphens and quotes into characters that a shell would not understand.
var roffEscapes = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, `"`, `\(dq`, "\n", "\n\\&")

// escapeRoff returns text for a manual page. Each line begins with \&, so that a dot there is not read as a request.
func escapeRoff(text string) string {
	return `\&` + roffEscapes.Replace(text)
}

// formatParagraphs returns a command's long help for a manual page. An indented paragraph is an example, and keeps its lines.
func formatParagraphs(help string) string {
	var paragraphs []string
	for paragraph := range strings.SplitSeq(help, "\n\n") {
		text := escapeRoff(paragraph)
		if strings.HasPrefix(paragraph, " ") {
			text = ".nf\n" + text + "\n.fi"
		}
		paragraphs = append(paragraphs, ".PP\n"+text)
	}
	return strings.Join(paragraphs, "\n")
}

var zshEscapes = strings.NewReplacer("'", `'\''`, "]", `\]`)

// formatHint returns the first sentence of a help text, for a description in single quotes that zsh shows beside a word.
func formatHint(help string) string {
	sentence, _, _ := strings.Cut(help+" ", ". ")
	return zshEscapes.Replace(sentence)
}
