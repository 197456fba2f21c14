package links

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"sluice/filter"
	"sluice/filter/filtertest"
	"sluice/filter/internal/css"
	"sluice/filter/visible"
	"sluice/test/smtptest"
)

func collectVisible(ch *filter.Channel, into *[]byte) {
	visible.Text.Subscribe(ch, func(p visible.Piece) {
		*into = append(*into, bytes.ReplaceAll(p.Text, []byte{visible.Hidden}, nil)...)
	})
}

// readVisible returns the words that a page shows.
func readVisible(t testing.TB, page string, sizes ...int) string {
	var seen []byte
	m := filtertest.Message{Content: []byte(page), Subscribe: func(ch *filter.Channel) { collectVisible(ch, &seen) }}
	filtertest.Run(t, drive{html: true, mail: true}, m, sizes...)
	return strings.Join(strings.Fields(string(seen)), " ")
}

// Each of these pages shows "yes", once. « and » enclose a style sheet.
var pagesWithYes = strings.Split(strings.NewReplacer("«", "<style>", "»", "</style>").Replace(`<div hidden>no</div>yes
y<div HIDDEN="false">no<br></div>es
<title>no</title><details>yes
<details hidden>no</details>yes
<template><p>no</template>yes
<p hidden style="display:block">yes
<p x:hidden aria-hidden="true">yes
«.x{display:none}»<p class="a b x">no<p class=y>yes
<p class=x>no</p>yes«.x{display:none}»
«<!-- @import "a;b"; /* } */ h1, #x { DISPLAY : none } -->»<p id=x>no<p class=x>yes
«p.a.b{opacity:0}»<p class="b a">no<p class=a>yes
«body .a > p{font-size:0}»<div class=a><p>no<div><p>yes
«.a *{visibility:hidden}»<div class=a>yes<b>no
«.\78{d\69splay:/**/none}»yes<p class=x>no
«.a{height:0}.b{overflow:hidden}»<p class="a b">no<p class=a>yes
«@media screen and (min-width:1px){.x{display:none}}»yes<p class=x>no
«.x{display:none}@media print{.x{display:block}}»yes<p class=x>no
«.x{display:none!important}»yes<p class=x style="display:block">no
«.x{display:none}»<p class=x style="display:block">yes
«.x{display:none}»<p class=x>yes</p>«.x{display:block}»
«#y{display:block}.x{display:none}»<p class=x id=y>yes
«.x{display:none}p:not(.y){display:block}»<p class=x>yes
«.x{display:none}[title]{display:block}»<p class=x title=a>yes
«.x:hover,.x::after,.y .x,b+.x{display:none}»<p class=x>yes
«.x,:wrong{display:none}»<p class=x>yes
«.X{display:none}»<p class=x>yes
«.x{display:none;&{display:block}}»<p class=x>yes
«/* .x{display:none} */ a{content:"}.x{display:none}"}»<p class=x>yes
<!--«.x{display:none}»--><p class=x>yes
<template>«.x{display:none}»</template><p class=x>yes
<style media=print>.x{display:none}»<p class=x>yes
<style type=text/plain>.x{display:none}»<p class=x>yes
«@media (max-width:600px){.x{display:none}}»<p class=x>yes
«@media (max-width:600px){.x{display:block!important}}»<p class=x style="display:none">yes
«@media (prefers-color-scheme:dark){body{background:#000}}»<p style="color:#fff">yes
«.x{display:none}»<p class="" class=x style style="display:none">yes
<p style="display:none;display:block">yes
<p style="display:nonesuch;opacity:0px;font-size:0x;left:-999px">yes
<p style="font-family:';display:none;';a:url(;opacity:0;)">yes
<p style="opacity:0;animation:in 1s forwards">yes
<p style="position:absolute;clip:rect(0,900px,900px,0)">yes
<span style="height:0;overflow:hidden">yes
<p style="position:absolute;left:-999em">no<p style="font:0/0 a">no<p style="width:0;overflow:hidden">no<p>yes
<div style="visibility:hidden">no<b style="visibility:visible">yes</b>no
<div style="font-size:0">no<b style="font:italic 700 14px/0 Arial">yes</b>no
<div style="font-size:0"><font size=2>yes
<p style="color:#FFF">no<p style="color:rgb(250, 250, 250)">no<p style="color:rgba(0,0,0,0)">no<p style="color:#ccc">yes
<font color=white>no<a href="//a.test">yes
<table bgcolor=#123456><tr><td style="color:#123456">no<td style="color:white">yes
<table><td background=a.png style="color:white">yes
«.a{background:url(a.png) #fff}»<div class=a><p style="color:white">yes
<body bgcolor=black text=white>yes<p style="color:hsl(0,0%,0%)">no
<body bgcolor=black><p><font color=white><p>yes
<p style="color:#fff;text-shadow:0 0 1px #000">yes
<div><span hidden>no</div>yes
<span style="background:#000"><div>yes
«[data-x],p[aria-hidden="true"],[class~=x]{display:none}»<p data-x>no<p aria-hidden="true">no<p class=x>no<p aria-hidden=false>yes
«[class=x],[data-x=a]{display:none}»<p class="x y" data-x=b data-x=a>yes
<p hidden>no<div>yes
<ul><li hidden>no<li>yes
<h1 hidden>no</h2>yes
<table hidden>yes<tr><td>no
<td hidden>yes
<head hidden>yes
<svg style="display:none"/>yes
<b hidden><p>no</b>yes
yes<b><div hidden></b>no
yes<div hidden><table><td></div>no`), "\n")

func TestVisibleText(t *testing.T) {
	for _, page := range pagesWithYes {
		for _, sizes := range [][]int{nil, slices.Repeat([]int{1}, len(page))} {
			if got := readVisible(t, page+strings.Repeat(" ", 100), sizes...); got != "yes" {
				t.Errorf("%s shows %q", page, got)
			}
		}
	}
	if got := readVisible(t, `a<div hidden>no</div> b<font color=white> </font>c`); got != "a b c" {
		t.Errorf("words are joined: %q", got)
	}
}

func checkVisibleCuts(t *testing.T, page string) {
	if whole, cut := readVisible(t, page), readVisible(t, page, slices.Repeat([]int{1}, len(page))...); whole != cut {
		t.Fatalf("%q shows %q, and in pieces %q", page, whole, cut)
	}
}

func TestVisibleTextOfBrokenPages(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		page := ""
		for range 1 + r.IntN(12) {
			p := pagesWithYes[r.IntN(len(pagesWithYes))]
			at := r.IntN(len(p))
			page += p[:at] + p[min(at+r.IntN(4), len(p)):]
		}
		checkVisibleCuts(t, page)
	}
}

func FuzzVisibleText(f *testing.F) {
	for _, page := range pagesWithYes {
		f.Add(page)
	}
	f.Add(`<style>@keyframes a{to{opacity:1}}p:not(.b,[data-c]) i{opacity:0;animation:a 1s steps(2) both}</style><p><i>yes`)
	f.Fuzz(func(t *testing.T, page string) {
		smtptest.LimitCPU(t)
		checkVisibleCuts(t, " "+strings.ToValidUTF8(page, ""))
	})
}

// Beyond a limit, shown text is still read, and memory does not grow.
func TestVisibleTextBeyondLimits(t *testing.T) {
	var rules, classes strings.Builder
	for i := range 100_000 {
		fmt.Fprintf(&rules, ".c%d{opacity:0}", i)
		fmt.Fprintf(&classes, "c%d ", i)
	}
	for name, page := range map[string]string{
		"rules":    "<style>" + rules.String() + ".c1{opacity:1}</style><p class=c1>yes",
		"classes":  `<style>.c1{opacity:0}.z{opacity:1}</style><p class="` + classes.String() + `z">yes`,
		"depth":    `<div style="font-size:0">` + strings.Repeat("<div>", 100_000) + `<p style="font-size:9px"><b>yes`,
		"at-rules": "<style>p{opacity:0}" + strings.Repeat("@media all{", 100_000) + "p{opacity:1}</style><p>yes",
		"steps":    "<style>" + strings.Repeat("u b b b{opacity:0}", css.MostRules) + "</style>" + strings.Repeat("<b>", 200) + "yes",
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got := readVisible(t, page)
		runtime.ReadMemStats(&after)
		// The test and the buffers for a value or a sheet copy the page a few times.
		if used := after.TotalAlloc - before.TotalAlloc; got != "yes" || used > uint64(4<<20+20*len(page)) {
			t.Errorf("%s: %q with %d octets of memory", name, got, used)
		}
	}
}
