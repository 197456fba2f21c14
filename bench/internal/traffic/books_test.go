package traffic

import (
	"bytes"
	"fmt"
	"testing"
)

func TestBooksSurviveTheFile(t *testing.T) {
	f := forge(KindGTUBE).try(0, 10, StageEnd, 550).commit(5, true).kill(3).refuse(550)
	var b bytes.Buffer
	name := t.TempDir() + "/books"
	if err := WriteBooks(name, f.b); err != nil {
		t.Fatal(err)
	}
	fmt.Fprint(&b, `{"sent": [], "unknown": 1}`)
	if _, err := ReadBooks(&b); err == nil {
		t.Error("no error for books with an unknown entry")
	}
}
