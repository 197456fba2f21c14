package dnsbl

import (
	"net/netip"
	"testing"
)

func TestRead(t *testing.T) {
	all := &ListSettings{Score: score(1)}
	codes := &ListSettings{Codes: map[string]float64{"127.0.0.2": 5, "127.0.*.2": 3, "127.0.1.*": 7, "127.0.0.0": 0}}
	bits := &ListSettings{Bits: map[string]float64{"8": 3, "64": 7, "48": 20}}
	trust := map[string]float64{"127.0.*.3": -6}
	for _, tt := range []struct {
		list   *ListSettings
		answer string
		means  meaning
		score  float64
	}{
		{all, "127.0.0.2", listed, 1},
		{all, "127.9.9.9", listed, 1},
		{all, "127.0.0.1", refused, 0},
		{all, "127.0.0.255", refused, 0},
		{all, "127.255.255.254", refused, 0},
		{all, "127.255.255.1", refused, 0},
		{all, "127.0.1.255", clean, 0},
		{all, "192.0.2.1", foreign, 0},
		{all, "128.0.0.2", foreign, 0},
		{all, "::1", foreign, 0},
		{codes, "127.0.0.2", listed, 5},
		{codes, "127.0.9.2", listed, 3},
		{codes, "127.0.1.4", listed, 7},
		{codes, "127.0.0.0", listed, 0},
		{codes, "127.0.0.3", clean, 0},
		{codes, "127.0.1.255", clean, 0},
		{codes, "127.0.0.1", refused, 0},
		{&ListSettings{Codes: map[string]float64{"127.0.0.1": 2}}, "127.0.0.1", listed, 2},
		{&ListSettings{Zone: "List.DNSWL.org.", Codes: trust}, "127.0.10.3", refused, 0},
		{&ListSettings{Name: "dnswl", Zone: "mirror.test", Codes: trust}, "127.0.10.0", refused, 0},
		{&ListSettings{Zone: "list.dnswl.org", Codes: trust}, "127.0.5.3", listed, -6},
		{&ListSettings{Zone: "other.test", Codes: trust}, "127.0.10.3", listed, -6},
		{bits, "127.0.0.8", listed, 3},
		{bits, "127.0.0.72", listed, 7},
		{bits, "127.0.0.16", clean, 0}, // one of the two bits
		{bits, "127.0.0.48", listed, 20},
		{bits, "127.0.0.1", refused, 0},
		{bits, "127.0.0.255", refused, 0},
		{bits, "127.255.255.254", refused, 0},
	} {
		s := newScores(tt.list)
		if means, score := s.read(netip.MustParseAddr(tt.answer)); means != tt.means || score != tt.score {
			t.Errorf("%s of %+v: %d, %v, want %d, %v", tt.answer, tt.list, means, score, tt.means, tt.score)
		}
	}
}
