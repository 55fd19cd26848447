// A carrier's SMSC on the npm package `smpp`. Like many, it gives IDs in hexadecimal and repeats them in decimal.
//
// Usage: node server.mjs HOST PORT [KEY CERTIFICATE]
//
// The next port serves HTTP: GET returns the record of the sessions, and POST sends its body as a deliver_sm and
// returns the response's status. The last digit of a destination chooses the fate of a submission: 2 is undeliverable,
// 3 is throttled once, 4 gets no response, 5 is refused, and all others are delivered.
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import smpp from "smpp";

const [host, port, key, certificate] = process.argv.slice(2);
const record = { binds: 0, enquiries: 0, throttled: 0, submissions: [] };
/** The receipts that have no positive response yet. Each new session gets them again. */
const receipts = new Set();
let bound;

/** @param {object} fields */
function sendReceipt(fields) {
  receipts.add(fields);
  bound?.deliver_sm({ esm_class: 4, ...fields }, (response) => {
    if (response.command_status === 0) receipts.delete(fields);
  });
}

function submit(session, pdu) {
  const { source_addr: from, destination_addr: to, data_coding: coding, short_message: body } = pdu;
  const fate = to.at(-1);
  if (fate === "5") return session.send(pdu.response({ command_status: smpp.ESME_RINVDSTADR }));
  if (fate === "3" && record.throttled++ === 0) {
    return session.send(pdu.response({ command_status: smpp.ESME_RTHROTTLED }));
  }
  const header = [...(body.udh?.[0] ?? [])];
  const id = 0xabc + record.submissions.push({ from, to, coding, text: body.message, header });
  if (fate === "4") return;
  const [hex, addresses] = [id.toString(16).toUpperCase(), { source_addr: to, destination_addr: from }];
  const text = `id:${String(id).padStart(10, "0")} stat:DELIVRD err:000`;
  // A receipt can overtake the response.
  if (fate !== "2") sendReceipt({ ...addresses, short_message: text });
  session.send(pdu.response({ message_id: hex }));
  if (fate === "2") sendReceipt({ ...addresses, receipted_message_id: hex, message_state: 5 });
}

function bind(session, pdu) {
  if (pdu.system_id !== "tandem" || pdu.password !== "secret" || pdu.interface_version !== 0x34) {
    return session.send(pdu.response({ command_status: smpp.ESME_RINVPASWD }));
  }
  session.send(pdu.response({ system_id: "smsc" }));
  bound = session;
  record.binds++;
  receipts.forEach(sendReceipt);
}

const tls = key ? { key: readFileSync(key), cert: readFileSync(certificate) } : {};
const smsc = smpp.createServer(tls, (session) => {
  session.on("error", () => session.destroy());
  session.on("bind_transceiver", (pdu) => bind(session, pdu));
  session.on("submit_sm", (pdu) => submit(session, pdu));
  session.on("unbind", (pdu) => session.send(pdu.response()));
  session.on("enquire_link", (pdu) => {
    record.enquiries++;
    session.send(pdu.response());
  });
});

const control = createServer(async (request, response) => {
  if (request.method === "GET") return response.end(JSON.stringify(record));
  const fields = await json(request);
  // An array stands for raw bytes.
  if (Array.isArray(fields.short_message)) fields.short_message = Buffer.from(fields.short_message);
  bound.deliver_sm(fields, (pdu) => response.end(String(pdu.command_status)));
});

smsc.listen(Number(port), host, () => control.listen(Number(port) + 1, host));
