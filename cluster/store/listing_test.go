package store

import (
	"encoding/xml"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
)

func TestTrimList(t *testing.T) {
	const list = `<R><IsTruncated>true</IsTruncated><Contents><ETag>"1"</ETag><Key>a&amp;b</Key><Size>1</Size></Contents><Contents><Key>c</Key><Si`
	if got, want := string(trimList([]byte(list))), `<R><IsTruncated>true</IsTruncated><Contents><Key>a&amp;b</Key></Contents><Contents><Key>c</Key><Si`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// checkTrimming fails if a well-formed list says something else when it is trimmed.
func checkTrimming(t *testing.T, list string) {
	var want, got struct {
		IsTruncated string
		Contents    []struct{ Key string }
	}
	trimmed := trimList([]byte(list))
	if xml.Unmarshal([]byte(list), &want) != nil {
		return
	}
	if err := xml.Unmarshal(trimmed, &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%s became %s: %v", list, trimmed, err)
	}
}

func TestTrimmingKeepsNames(t *testing.T) {
	inside := []string{"<Key>a</Key>", "<Key>b&lt;</Key>", "<Key/>", `<Key x="1">c</Key>`, "<Size>1</Size>", "\n ", "<Owner><ID>1</ID></Owner>",
		"<!-- </Contents> -->", "<Key><![CDATA[</Key>]]></Key>"}
	random := rand.New(rand.NewPCG(1, 1))
	for range 500 {
		var list strings.Builder
		for range random.IntN(4) {
			list.WriteString([]string{"<Contents>", "<Contents>", "<Contents >"}[random.IntN(3)])
			for range random.IntN(4) {
				list.WriteString(inside[random.IntN(len(inside))])
			}
			list.WriteString([]string{"</Contents>", "</Contents><IsTruncated>true</IsTruncated>", "</Contents >"}[random.IntN(3)])
		}
		checkTrimming(t, "<R>"+list.String()+"</R>")
	}
}

func FuzzTrimList(f *testing.F) {
	f.Add("<R><Contents><Size>1</Size><Key>a</Key></Contents></R>")
	f.Fuzz(func(t *testing.T, list string) {
		trimmed := string(trimList([]byte(list)))
		if len(trimmed) > len(list) || strings.Count(trimmed, "<Contents>") != strings.Count(list, "<Contents>") {
			t.Errorf("%q became %q", list, trimmed)
		}
	})
}
