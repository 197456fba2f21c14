package fingerprint

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"reflect"
	"slices"
	"testing"
)

func FuzzSketch(f *testing.F) {
	s := sketchOf(f, newCatalogue(f), "dear friend you have won a prize, please claim it today")
	s.Files, s.Links = [][16]byte{{1}}, []uint64{7}
	b, _ := s.AppendBinary(nil)
	f.Add(b)
	f.Add([]byte{1, 0, 0, 0, 0})
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := ParseSketch(b)
		if err != nil {
			return
		}
		if len(b) > MostSketch {
			t.Errorf("%d octets are a sketch", len(b))
		}
		if again, _ := s.AppendBinary(nil); !bytes.Equal(again, b) {
			t.Errorf("read from %x, written as %x", b, again)
		}
	})
}

func TestSketchIsShort(t *testing.T) {
	s := &Sketch{Marks: Marks{Exact: [16]byte{1}, Files: make([][16]byte, 64), Links: make([]uint64, 64)}}
	for i := range uint32(queryText) {
		s.Text = append(s.Text, i)
	}
	b, _ := s.AppendBinary(nil)
	got, err := ParseSketch(b)
	if err != nil || len(b) != MostSketch || MostSketch > 400 {
		t.Fatalf("%d octets, %v; want %d", len(b), err, MostSketch)
	}
	if !reflect.DeepEqual(got.Text, s.Text[:rowText]) {
		t.Errorf("text %v", got.Text)
	}
}

// The sketch of a message must never change: pods and feeds of different versions compare sketches.
func TestSketchStays(t *testing.T) {
	c := newCatalogue(t)
	b := c.Builder()
	defer b.Close()
	b.Text([]byte("Dear Ann, your account 12345 has been closed. Write to help@x.test now or lose $50.\n"), false)
	b.Text([]byte("we wrote before that you would hear from us again"), true)
	b.Link("x.test", "www.x.test", "https://www.x.test/login/a8f3b2?user=ann&x=1")
	b.File([32]byte{1, 2, 3}, 1000)
	got, _ := b.Finish().AppendBinary(nil)
	const want = "01170102013fede929e4499cbe135f939d07b1c8920235119704c724050aa0f81d161171d62cdffe50308c26d6318e409d76" +
		"60a2b97c8802d388a7fc149b8046e3a46c53f5a4af45dcc27ade59c6963f3ec809fda6dfae4b09e901a5a7ec8fb660f27f12" +
		"51f5d1d072f5fffef4fa13ba0a5957f6f465cb43b08f3876a4e80e176cacdb19b13aba5de530fe1389a117436e"
	if hex.EncodeToString(got) != want {
		t.Errorf("sketch %x\nwant   %s", got, want)
	}
}

func TestLinksOfEarlierMessagesChangeNoHash(t *testing.T) {
	seeds := []*Seed{{1}, {2}}
	b := newBuilder(seeds, func(*Builder) {})
	for i := range 4 * len(b.under[0].recent) {
		host := fmt.Sprintf("h%d.shop.test", i%700)
		b.Link("shop.test", host, "https://"+host+"/")
		b.Link("shop.test", host, "https://"+host+"/")
		s := b.Finish()
		b.Close()
		for k, got := range [][]uint64{s.Links, s.feeds[0].Links} {
			domain, page := newMAC(seeds[k]).of(ofLink, []byte("shop.test")), newMAC(seeds[k]).of(ofLink, []byte(host))
			if want := []uint64{binary.BigEndian.Uint64(domain[:]), binary.BigEndian.Uint64(page[:])}; !slices.Equal(got, want) {
				t.Fatalf("message %d, seed %d: %x, want %x", i, k, got, want)
			}
		}
	}
}
