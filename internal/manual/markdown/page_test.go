package markdown

import (
	"strings"
	"testing"
	"testing/fstest"

	"sluice/internal/manual"
)

func TestRender(t *testing.T) {
	const table = "| a | b |\n|---|---|\n"
	for _, c := range []struct{ source, want string }{
		// Anchors follow the manual's rule, and a heading keeps its own.
		{"## `routes[].tls_mode`, and more", `<h2 id="routestls_mode-and-more">`},
		{"## Limits\n## Limits", `<h2 id="limits">Limits</h2> <h2 id="limits-1">`},
		{"## Top level\n" + table + "| `log` | |\n## `log`", `<tr id="log-1">`},
		{"## `routes[]`\n" + table + "| `tls` | |", `<tr id="routes.tls">`},
		{table + "| block a TLD? | |", `<tr id="block-a-tld">`},
		{table + "| plain words | |", `<tr> <td>plain words`},

		{"[a](../install.md#sizing)", `<a href="/manual/install#sizing">a</a>`},
		{"[a](#log)", `<a href="/manual/reference/config#log">a</a>`},
		{"[a](https://example.test/)", `<a href="https://example.test/">a</a>`},
		{"![a](../pictures/a.png)", `<img src="/manual/pictures/a.png" alt="a">`},
		{"[an *example*](../../deploy/sluice.yaml)", `<p>an <em>example</em> (deploy/sluice.yaml)</p>`},
		{"[`stream`](../../stream)", `<p><code>stream</code></p>`},
		{"![a](https://example.test/a.png)", `<p>a (https://example.test/a.png)</p>`},
		{"[a](javascript:alert(1))", `<p>a (javascript:alert(1))</p>`},

		{"220 <host> <left@right>", `<p>220 &lt;host&gt; &lt;left@right&gt;</p>`},
		{"<script>\nalert(1)\n</script>", `&lt;script&gt; alert(1) &lt;/script&gt;`},
		{"a\n\n<!-- Generated -->\n\nb <!-- too -->", `<p>a</p> <p>b </p>`},
		{"## A\n<!-- words: hidden -->\nb", `<h2 id="a">A</h2> <p>b</p>`},
		{table + "| why? | So. <!-- words: hidden --> |", `<td>So. </td>`},
		{"```\n<!-- words: shown -->\n```", `<code>&lt;!-- words: shown --&gt; </code>`},
		{"```html\n<b>\n```", `<pre class="scrolls" tabindex="0"><code>&lt;b&gt; </code></pre>`},
		{"| | b |\n|---|--:|\n", `<tr> <td></td> <th class="align-right">b</th>`},
	} {
		files := fstest.MapFS{manual.KeysFile: {Data: []byte(c.source)}, "docs/install.md": {}, "docs/pictures/a.png": {}}
		page, err := Read(files, manual.KeysFile)
		if err != nil {
			t.Fatal(err)
		}
		html, err := page.Render()
		if got := strings.Join(strings.Fields(string(html)), " "); err != nil || !strings.Contains(got, c.want) {
			t.Errorf("%q gives %s, %v; want %s", c.source, got, err, c.want)
		}
	}
}
