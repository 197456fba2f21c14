package brand

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

const svgSpace = "http://www.w3.org/2000/svg"

// drawing are the elements of SVG that only draw. Filters, whose names begin with "fe", do so too. Animations are
// missing because they can set any attribute.
var drawing = strings.Fields(`svg g defs symbol use title desc metadata style path rect circle ellipse line polyline polygon
	text tspan textPath image linearGradient radialGradient stop pattern clipPath mask marker filter switch`)

// editorSpaces begin the namespaces in which drawing programs keep notes. Browsers ignore their elements.
var editorSpaces = []string{
	"http://www.inkscape.org/", "http://sodipodi.sourceforge.net/", "http://ns.adobe.com/", "http://purl.org/dc/",
	"http://creativecommons.org/", "http://www.w3.org/1999/02/22-rdf-syntax-ns#", "http://www.bohemiancoding.com/",
}

var (
	// inside matches a reference to a part of the file, or to pixels within the reference.
	inside = regexp.MustCompile(`^\s*(#|data:image/(png|jpe?g|gif);)`)
	// loading matches CSS that loads something. Escapes could hide that.
	loading = regexp.MustCompile(`(?i)\\|@import|image-set|\bsrc\(|\bimage\(|url\(\s*['"]?\s*[^#'"\s]`)
)

// checkSVG returns an error unless an SVG does nothing but draw.
func checkSVG(data []byte) error {
	d := xml.NewDecoder(bytes.NewReader(data))
	d.CharsetReader = func(name string, r io.Reader) (io.Reader, error) {
		if !strings.EqualFold(name, "iso-8859-1") && !strings.EqualFold(name, "us-ascii") {
			return nil, errors.New("not UTF-8")
		}
		return r, nil // Illustrator writes ASCII under this name
	}
	var style []byte // the text of all style elements: a comment could split a word
	depth, styleDepth, roots := 0, 0, 0
	for {
		token, err := d.Token()
		switch {
		case err == io.EOF && loading.Match(style):
			return errors.New("its style sheet refers to something outside the file")
		case err == io.EOF && roots == 1:
			return nil
		case err != nil:
			return errors.New("it is not well-formed XML in UTF-8")
		}
		switch t := token.(type) {
		case xml.StartElement:
			depth++
			if depth == 1 {
				roots++
				if t.Name != (xml.Name{Space: svgSpace, Local: "svg"}) {
					return errors.New(`it does not begin with <svg xmlns="` + svgSpace + `">`)
				}
			}
			if t.Name.Local == "style" && styleDepth == 0 {
				styleDepth = depth
			}
			if err := checkElement(t); err != nil {
				return err
			}
		case xml.EndElement:
			depth--
			if depth < styleDepth {
				styleDepth = 0
			}
		case xml.CharData:
			if styleDepth > 0 && depth > styleDepth {
				return errors.New("its style sheet contains an element")
			} else if styleDepth > 0 {
				style = append(style, t...)
			}
		case xml.ProcInst:
			if t.Target != "xml" {
				return errors.New("it has a processing instruction")
			}
		case xml.Directive:
			if !bytes.HasPrefix(t, []byte("DOCTYPE")) || bytes.ContainsAny(t, "[<") {
				return errors.New("it declares entities")
			}
		}
	}
}

func checkElement(e xml.StartElement) error {
	draws := e.Name.Space == svgSpace && (slices.Contains(drawing, e.Name.Local) || strings.HasPrefix(e.Name.Local, "fe"))
	isNote := slices.ContainsFunc(editorSpaces, func(s string) bool { return strings.HasPrefix(e.Name.Space, s) })
	if !draws && !isNote || strings.EqualFold(e.Name.Local, "script") {
		return fmt.Errorf("it has the element <%.40s>, which does more than draw", e.Name.Local)
	}
	for _, a := range e.Attr {
		switch name := strings.ToLower(a.Name.Local); {
		case strings.HasPrefix(name, "on") && a.Name.Space == "":
			return fmt.Errorf("it has a script in the attribute %.40s", name)
		case name == "base", (name == "href" || name == "src") && !inside.MatchString(a.Value), a.Name.Space == "" && loading.MatchString(a.Value):
			return fmt.Errorf("its attribute %.40s refers to something outside the file", name)
		}
	}
	return nil
}
