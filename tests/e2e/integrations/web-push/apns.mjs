// A fake of APNs that speaks only HTTP/2 over TLS. It prints each request as a line of JSON, and knows every device
// token but `dead`. Usage: node apns.mjs HOST PORT KEY_FILE CERTIFICATE_FILE

import { readFileSync } from "node:fs";
import { createSecureServer } from "node:http2";
import { json } from "node:stream/consumers";

const [host, port, key, cert] = process.argv.slice(2);
const server = createSecureServer({ key: readFileSync(key), cert: readFileSync(cert) }, async (request, response) => {
  console.log(JSON.stringify({ headers: request.headers, body: await json(request) }));
  if (request.url.endsWith("/dead")) response.writeHead(410).end(JSON.stringify({ reason: "Unregistered" }));
  else response.end();
});
server.listen(Number(port), host);
