//go:build integration

package smtptest

import (
	"os"
	"os/exec"
	"testing"
)

// oidcProvider is where .ci/peers installs npm's oidc-provider.
const oidcProvider = "/opt/oidc-provider"

// oidcScript runs the provider with a page of its own, as the built-in one loads fonts from the Internet.
// Whatever address is typed there is signed in. Like many providers, it gives the address only by UserInfo.
const oidcScript = `
import Provider from "oidc-provider";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import { generateKeyPairSync } from "node:crypto";

const { ADDR, PAIR, SECRET, BACK } = process.env, pem = readFileSync(PAIR);
const provider = new Provider("https://" + ADDR, {
  clients: [{ client_id: "sluice", client_secret: SECRET, redirect_uris: [BACK] }],
  jwks: { keys: [generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" })] },
  cookies: { keys: [SECRET] },
  claims: { email: ["email", "email_verified"] },
  pkce: { required: () => true },
  features: { devInteractions: { enabled: false } },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, email: sub, email_verified: true }) }),
  renderError: (ctx, out) => { ctx.body = out },
});
createServer({ key: pem, cert: pem }, async (request, response) => {
  if (!request.url.startsWith("/interaction/")) return provider.callback()(request, response);
  const { params } = await provider.interactionDetails(request, response);
  if (request.method === "GET") {
    response.setHeader("Content-Type", "text/html");
    return response.end('<form method="post"><input name="account" value="' + params.login_hint + '"><button>Sign in</button></form>');
  }
  const accountId = new URLSearchParams((await request.toArray()).join("")).get("account");
  const grant = new provider.Grant({ accountId, clientId: "sluice" });
  grant.addOIDCScope(params.scope);
  await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}).listen(ADDR.split(":")[1], "127.0.0.1");
`

// StartOIDCProvider runs a real OpenID Connect issuer with a certificate of TheCA until the test ends, and
// returns its URL. Its only client is "sluice", with this secret and redirect URI.
func StartOIDCProvider(t testing.TB, secret, back string) string {
	t.Helper()
	NeedPeerFile(t, oidcProvider+"/node_modules/oidc-provider/package.json")
	addr, node := FreeAddr(t), exec.Command(NeedPeer(t, "node"), "--input-type=module", "--eval", oidcScript)
	node.Dir = oidcProvider
	node.Env = append(os.Environ(), "ADDR="+addr, "PAIR="+KeyPairFile(t, TheCA().Certificate("127.0.0.1")), "SECRET="+secret, "BACK="+back)
	run(t, addr, node)
	return "https://" + addr
}
