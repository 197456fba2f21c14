package main

import (
	"maps"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestLicensesOfLinkedFoldersOnly(t *testing.T) {
	cache, files := t.TempDir(), fstest.MapFS{}
	for name := range strings.FieldsSeq("LICENSE a/COPYING a/NOTICE a/used/LICENSE_list a/used/deep/license.go a/unused/LICENSE b/b.go") {
		files[name] = &fstest.MapFile{Data: []byte(name)}
	}
	if err := os.CopyFS(cache, files); err != nil {
		t.Fatal(err)
	}
	got, err := readLicenses(cache+"/a", cache+"/a/used/deep")
	want := map[string]string{"COPYING": "a/COPYING", "NOTICE": "a/NOTICE", "used/LICENSE_list": "a/used/LICENSE_list"}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	_, err = collectLicenses([]linked{{Dir: cache + "/b", Module: &module{Path: "b", Version: "v1", Dir: cache + "/b"}}})
	if err == nil || !strings.Contains(err.Error(), "b@v1 has no licence") {
		t.Errorf("a module without a licence: %v", err)
	}
}
