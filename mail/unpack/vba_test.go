package unpack

import (
	"slices"
	"strings"
	"testing"
)

func TestMacrosThatRunByThemselves(t *testing.T) {
	for want, bodies := range map[string][]string{
		"office.event": {
			`If Target.Column = 2 Then Cells(Target.Row, 3).Value = Now`,
			`MsgBox "Open the ""Shell"" sheet, then run the check" ' declare and save as agreed`,
			`Cells(1, 1) = Environ("USERNAME") & Chr(10) & Chr(13) & Chr(34) & Chr(64 + n)`,
			`Dim name As String: Dim c As New Collection: Set m = New Module1: c.Add name`,
			`Set d = CreateObject("Scripting.Dictionary")`, `  Rem open the first sheet`,
			`ThisWorkbook.RefreshAll`, `ActiveSheet.ExportAsFixedFormat 0, "may.pdf"`,
			"Workbooks.Add\nSheets.Add After:=Sheets(1)\nThisWorkbook.Save\nThisWorkbook.Close SaveChanges:=False",
		},
		"office.autorun": {
			`x = "it's": VBA.Shell$ y`, `x = [a']: Shell y`, "' a comment _\nShell y", "x = 1:\xa0Shell y",
			`Set d = CreateObject("Scripting.Dictionary" & x)`, `Dim w As New WshNetwork`, "Set w = New _\n  Forms.Module1",
			`Application.Run x`, `Open x For Binary As #1`, `If y Then Name a As b`, `FileCopy a, b`, `ThisWorkbook.SaveAs x`,
			`book.Close True, x`, "Workbooks _\n  .Add(x)", "With Workbooks\n.Open x\nEnd With", `ThisWorkbook.FollowHyperlink x`,
			`Range("A1").Formula = "=WEBSERVICE(B1)"`, `x = Dir("\\x.test\a")`, `Me.VBProject.VBComponents(1).CodeModule.AddFromString x`,
		},
		"office.autorun:unread": {strings.Repeat(`x = "`+strings.Repeat("-", 127)+"\"\n", vbaMatched/128)},
		"office.autorun:disguised": {
			`x = Chr(99) & Chr$(109) & ChrW(&H64)`, `x = x & Chr(b(i) Xor 7)`, `x = StrReverse("dmc")`, `x = "` + strings.Repeat("TVqQ", 60) + `"`,
		},
	} {
		for _, body := range bodies {
			file := makeCFB(vbaFiles("", "Sub Workbook_Open()\r\n"+body+"\r\nEnd Sub\r\n")...)
			if got := tellAll(t, openOLE2, file, 0).rules(); !slices.Contains(got, want) {
				t.Errorf("%.80s: %v, want %s", body, got, want)
			}
		}
	}
}

// A harmless source proves nothing if there may be other code.
func TestMacrosWithOtherCode(t *testing.T) {
	const compiled, dir, module = 0, 1, 2
	prepend := func(records string) func([]byte) []byte {
		return func(b []byte) []byte {
			b, _ = decompressVBA(b, ovbaSource)
			return compressVBA(append([]byte(records), b...))
		}
	}
	for name, c := range map[string]struct {
		stream int
		change func([]byte) []byte
		want   string
	}{
		"compiled from another source": {compiled, func(b []byte) []byte { return append(b, "\x05\x00Shell"...) }, "office.autorun:disguised"},
		"damaged module":               {module, func(b []byte) []byte { return append(b, 0, 0, 0) }, "office.autorun:unread"},
		"damaged list":                 {dir, func(b []byte) []byte { return b[:10] }, "office.autorun:unread"},
		"missing module":               {dir, prepend("\x1A\x00\x01\x00\x00\x00M\x2B\x00\x00\x00\x00\x00"), "office.autorun:unread"},
		"another project":              {dir, prepend("\x0E\x00\x08\x00\x00\x00\x04\x00\x00\x00*\\Cx"), "office.autorun:unread"},
		"Word's template":              {dir, prepend("\x0E\x00\x1A\x00\x00\x00" + strings.Repeat("\x09\x00\x00\x00*\\CNormal", 2)), "office.event"},
	} {
		files := vbaFiles("", "Sub AutoOpen()\r\nEnd Sub\r\n")
		files[c.stream].data = c.change(files[c.stream].data)
		if got := tellAll(t, openOLE2, makeCFB(files...), 0).rules(); !slices.Contains(got, c.want) {
			t.Errorf("%s: %v, want %s", name, got, c.want)
		}
	}
}

func TestViewingStartsAMacroAndAClickDoesNot(t *testing.T) {
	for starts, events := range map[bool]string{
		true: `Workbook_SheetActivate Workbook_SheetDeactivate Workbook_SheetCalculate Workbook_SheetSelectionChange
			Workbook_WindowDeactivate Workbook_WindowResize Worksheet_Deactivate Chart_Activate Chart_MouseMove
			Document_ContentControlOnExit Document_DocumentOpened`,
		false: `Worksheet_BeforeDoubleClick Workbook_SheetBeforeDoubleClick Worksheet_BeforeRightClick Worksheet_FollowHyperlink
			Workbook_BeforePrint Workbook_Export Button1_Click UserForm_Activate Label1_MouseMove`,
	} {
		for event := range strings.FieldsSeq(events) {
			file := makeCFB(vbaFiles("", "Private Sub "+event+"()\r\nShell x\r\nEnd Sub\r\n")...)
			if got := tellAll(t, openOLE2, file, 0); got.has(RuleAutoRun) != starts {
				t.Errorf("%s: %v", event, got.rules())
			}
		}
	}
}

func TestPointingAtAControlOnASheetStartsAMacro(t *testing.T) {
	const source = "Attribute VB_Control = \"Label1, 1, 0, MSForms, Label\"\r\nSub Label1_MouseMove()\r\nShell x\r\nEnd Sub\r\n"
	if got := tellAll(t, openOLE2, makeCFB(vbaFiles("", source)...), 0); !got.has(RuleAutoRun) {
		t.Error(got.rules())
	}
}

func TestChangingSheetsStartsAMacroOfExcel4(t *testing.T) {
	builtin, written := "\x20"+strings.Repeat("\x00", 14), strings.Repeat("\x00", 15)
	const activate, deactivate, printArea = "\x0A", "\x0B", "\x06"
	for record, want := range map[string]bool{builtin + activate: true, builtin + deactivate: true, written + "Auto_Deactivate": true, builtin + printArea: false} {
		if autoName([]byte(record)) != want {
			t.Errorf("%q: want %t", record, want)
		}
	}
}
