package unpack

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
)

func wordSet(words string) map[string]bool {
	set := make(map[string]bool)
	for word := range strings.FieldsSeq(words) {
		set[word] = true
	}
	return set
}

// vbaAuto has the procedures that an Office program runs by itself, in lower
// case. Viewing the document or moving about in it is enough for that. A click
// on a button or link, or a double click, is the reader's own act.
var vbaAuto = wordSet(`
	autoexec autoopen autonew autoclose autoexit auto_open auto_close auto_activate auto_deactivate
	document_open document_close document_new document_beforeclose document_change document_contentcontrolonenter
	document_contentcontrolonexit document_documentopened document_runmodeentered
	documentopen documentclose documentnew documentbeforeclose
	workbook_open workbook_activate workbook_deactivate workbook_close workbook_beforeclose workbook_beforesave
	workbook_windowactivate workbook_windowdeactivate workbook_windowresize workbookopen
	workbook_sheetactivate workbook_sheetdeactivate workbook_sheetcalculate workbook_sheetselectionchange
	worksheet_activate worksheet_deactivate worksheet_calculate worksheet_change worksheet_selectionchange
	chart_activate chart_deactivate chart_calculate chart_select chart_mousemove
	onslidshowpagechange onslideshowpagechange onslideshowterminate presentation_open presentation_close
	application_startup application_quit application_newmail application_newmailex
	inkpicture1_painted inkpicture1_painting`)

// vbaAutoSuffixes are the endings of procedures that run as soon as a document
// shows a control.
var vbaAutoSuffixes = strings.Fields(`
	_painted _painting _layout _resize _gotfocus _lostfocus _mousehover _mouseenter _mouseleave
	_onconnecting _beforenavigate2 _navigatecomplete2 _documentcomplete _downloadbegin _downloadcomplete
	_filedownload _titlechange _progresschange _statustextchange _windowstatechange`)

// vbaCalls has the words of code with which a macro can start, load or fetch something, or write a file, in this
// order and in lower case.
var vbaCalls = wordSet(`
	shell shellexecute shellexecutea winexec run exec ontime callbyname evaluate executeexcel4macro executemso
	excel4macrosheets excel4intlmacrosheets xlexcel4macrosheet sendkeys macscript applescripttask activatemicrosoftapp
	ddeinitiate ddeexecute ddepoke verb doverb invokeverb invokeverbex oleformat oleobjects actionsettings wordbasic docmd
	runautomacros dialogs spawninstance_ wscript powershell

	declare createobject getobject registerxll addins addins2 comaddins vbproject vbe attachedtemplate normaltemplate
	organizercopy addoleobject addolecontrol automationsecurity
	open opentext openxml opendatabase opendatasource openlinks opennorepairdialog open2007 loadpicture loadxml loadfromfile
	transformnode transformdocument insertfile insertfromfile insertdatabase importfragment applytemplate applytheme
	virtualalloc virtualallocex rtlmovememory createthread createremotethread callwindowproca enumsystemlocalesa

	follow followhyperlink navigate navigate2 launchurl webservice querytables querytable queries connections
	xmlimport xmlmaps changelink updatelink linkformat addpicture addpicture2 userpicture send sendmail
	urldownloadtofile urldownloadtofilea adodb xmlhttp winhttprequest

	saveas saveas2 savecopyas savecopyas2 saveasxmldata saveasfile savetofile savepicture savesetting export exportfragment
	publishobjects printtofile prtofilename outputfilename filecopy kill mkdir rmdir setattr
	createtextfile opentextfile openastextstream copyfile movefile createshortcut regwrite privateprofilestring
	profilestring startuppath altstartuppath defaultfilepath`)

var (
	// vbaStatements matches what does so too, but has no word of its own: renaming a file, saving one as it is
	// closed, and loading a template, a control, a picture or another object.
	vbaStatements = regexp.MustCompile(`(^|:|\b(then|else|\d+)\s)\s*name[\s("].*[^\s]\s*\bas\b|\.close\b([^:]*,|.*filename)|\.load[\s(]+[^\s=]|` +
		`\b(workbooks|documents|controls|fields|pictures)\s*\.\s*(add|insert)[\s(]+[^\s):]|\bsheets\.add\b.*type:=`)
	// vbaCommands matches text that is a command, an address on a server, or a formula that starts or fetches something.
	vbaCommands = regexp.MustCompile(`powershell|wscript|winmgmts|mshta|rundll32|cmd(\.exe|\s+/|\|)|^(\\\\\w|https?:|ftp:|file:)|\|'|webservice|\b(exec|call|register|rtd)\(`)
	// vbaDisguise matches a line that spells text out of numbers, decodes it, or is a long run of encoded data.
	vbaDisguise = regexp.MustCompile(`(\bchr[wb]?\$?\(\s*(6[5-9]|[7-9]\d|1[01]\d|12[0-2]|&h[4-7][0-9a-f])\b.*){3}|` +
		`\bchr[wb]?\$?\(.*(\bxor\b|"&h"|\basc[wb]?\(mid)|\bstrreverse\("|[0-9a-z+/]{200}`)
)

// vbaTables are the classes of libraries that only keep values in memory.
var vbaTables = wordSet("collection vba.collection dictionary scripting.dictionary regexp vbscript.regexp")

// vbaCompiled are the calls that are searched for in compiled code. They are few, as that also has the names of deleted code.
var vbaCompiled = strings.Fields("shell createobject getobject urldownloadtofile virtualalloc winexec")

// findCompiled returns a bit for each of vbaCompiled in b, which is in lower case.
func findCompiled(b []byte) (bits uint) {
	for i, word := range vbaCompiled {
		if bytes.Contains(b, []byte(word)) {
			bits |= 1 << i
		}
	}
	return bits
}

// macros has what the modules of a file can do together: a procedure in one calls those in others.
type macros struct {
	budget    *Budget
	auto      bool // a procedure runs by itself
	calls     bool
	disguised bool
	partial   bool            // some code was not read
	controls  bool            // the module being read is that of a sheet or page with controls, and not of a dialog
	own       map[string]bool // names of the modules, which may be classes

	// Office runs the compiled code, which need not be that of the source. These have a bit for each of vbaCompiled.
	inSource, inCompiled uint
}

// vbaMatched bounds the code of a message that patterns are tried on: 256 KiB of strings and suspect lines. They are slow.
const vbaMatched = 256 << 10

func (m *macros) match(pattern *regexp.Regexp, b []byte) bool {
	m.budget.matched += len(b) + 1
	if m.budget.matched > vbaMatched {
		m.partial = true
		return false
	}
	return pattern.Match(b)
}

// note emits what follows from all modules.
func (m *macros) note(out *emitter) {
	switch {
	case !m.auto:
	case m.calls:
		out.note(RuleAutoRun, Middle, "")
	case m.disguised, m.inCompiled&^m.inSource != 0:
		out.note(RuleAutoRun, Middle, "disguised")
	case m.partial:
		out.note(RuleAutoRun, Middle, "unread")
	default:
		out.note(ruleEvent, Low, "")
	}
	if m.calls {
		out.note(RuleMacroCalls, Middle, "")
	}
}

// read adds the source of a module.
func (m *macros) read(source []byte) {
	source = bytes.ToLower(source)
	m.inSource |= findCompiled(source)
	m.controls = bytes.Contains(source, []byte("attribute vb_control"))
	var code []byte
	for line := range bytes.FieldsFuncSeq(source, func(r rune) bool { return r == '\r' || r == '\n' }) {
		if !m.calls && (len(line) > 200 || bytes.Contains(line, []byte("chr")) || bytes.Contains(line, []byte("reverse"))) {
			m.disguised = m.disguised || m.match(vbaDisguise, line)
		}
		code = bytes.TrimRight(m.appendCode(code, line), " \t")
		if n := len(code); n > 1 && code[n-1] == '_' && !isVBAWord(code[n-2]) { // the next line continues it
			code[n-1] = ' '
			continue
		}
		m.readCode(code)
		code = code[:0]
	}
	m.readCode(code)
}

// appendCode appends a line without its comment, and with empty strings: "open" means nothing there.
func (m *macros) appendCode(code, line []byte) []byte {
	if len(code) == 0 && at(bytes.TrimLeft(line, " \t"), 0, "rem ") {
		return code
	}
	for {
		i := bytes.IndexAny(line, `"'[`)
		switch {
		case i < 0:
			return append(code, line...)
		case line[i] == '[': // a name in brackets may have quotes, so the rest counts as both
			m.calls = m.calls || m.match(vbaCommands, line[i:])
			return append(code, line...)
		case line[i] == '\'':
			return append(code, line[:i]...)
		}
		text, rest, _ := bytes.Cut(line[i+1:], []byte(`"`))
		code = append(code, line[:i]...)
		if vbaTables[string(text)] && at(rest, 0, ")") {
			code = bytes.TrimSuffix(code, []byte("createobject("))
		}
		m.calls = m.calls || m.match(vbaCommands, text)
		code, line = append(code, `""`...), rest
	}
}

// readCode adds a line of code.
func (m *macros) readCode(code []byte) {
	var before []byte // the name before
	isBlank := func(r rune) bool { return r < 0x80 && r != '.' && !isVBAWord(byte(r)) }
	for name := range bytes.FieldsFuncSeq(code, isBlank) { // such as application.workbooks.add
		switch string(before) {
		case "sub", "function":
			m.auto = m.auto || vbaRunsAlone(name) || m.controls && bytes.HasSuffix(name, []byte("_mousemove"))
		case "new":
			m.calls = m.calls || !vbaTables[string(name)] && !m.own[string(name)]
		}
		// Some code pages have blanks beyond ASCII.
		for word := range bytes.FieldsFuncSeq(name, func(r rune) bool { return r == '.' || r >= 0x80 }) {
			switch string(word) {
			case "name", "close", "load", "add", "insert":
				m.calls = m.calls || m.match(vbaStatements, code)
				code = nil // it is matched once
			}
			m.calls = m.calls || vbaCalls[string(word)]
		}
		before = name
	}
}

func isVBAWord(c byte) bool {
	return isLower(c) || c >= '0' && c <= '9' || c == '_' || c >= 0x80
}

func vbaRunsAlone(word []byte) bool {
	return vbaAuto[string(word)] || slices.ContainsFunc(vbaAutoSuffixes, func(end string) bool {
		return len(word) > len(end) && string(word[len(word)-len(end):]) == end
	})
}
