// An OpenID Connect server (`oidc-provider`) with new signing keys at each start.
//
// Usage: node server.mjs HOST PORT REDIRECT_URI...
// The clients are named after their algorithms, and share one secret. Any login passes: `login_hint`, or else the
// login form, gives the account as SUBJECT,EMAIL,VERIFIED. An empty VERIFIED omits the claim, as Entra ID does.
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { createServer } from "node:http";
import Provider from "oidc-provider";

const [host, port, ...redirectUris] = process.argv.slice(2);
const FORM = `<!doctype html><html lang="en"><title>Log in</title>
<form><label>Account <input name="account"></label><button>Continue</button></form></html>`;
const accounts = new Map();

function key(type, options) {
  return { ...generateKeyPairSync(type, options).privateKey.export({ format: "jwk" }), kid: randomUUID() };
}

const provider = new Provider(`http://${host}:${port}`, {
  clients: ["RS256", "PS256", "ES256"].map((algorithm) => ({
    client_id: algorithm,
    client_secret: "a secret: 100% + more",
    redirect_uris: redirectUris,
    id_token_signed_response_alg: algorithm,
  })),
  jwks: { keys: [key("rsa", { modulusLength: 2048 }), key("ec", { namedCurve: "P-256" })] },
  claims: { email: ["email", "email_verified"], profile: ["name"] },
  cookies: { keys: [randomUUID()] },
  pkce: { required: () => true },
  features: { devInteractions: { enabled: false } },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => accounts.get(sub) }),
});

async function logIn(request, response) {
  const { params } = await provider.interactionDetails(request, response);
  const account = params.login_hint ?? new URL(request.url, provider.issuer).searchParams.get("account");
  if (!account) return response.writeHead(200, { "content-type": "text/html" }).end(FORM);
  const [sub, email, verified] = account.split(",");
  accounts.set(sub, { sub, email, name: "Sam Smith", email_verified: verified ? verified === "true" : undefined });
  const grant = new provider.Grant({ accountId: sub, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  const result = { login: { accountId: sub }, consent: { grantId: await grant.save() } };
  return provider.interactionFinished(request, response, result);
}

const serve = provider.callback();
createServer((request, response) =>
  request.url.startsWith("/interaction/") ? logIn(request, response) : serve(request, response),
).listen(Number(port), host);
