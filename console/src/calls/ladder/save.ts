import { saveFile } from "../../api";
import type { SipMessage } from "./layout";

const asText = ({ at, node, direction, remote, text }: SipMessage): string =>
  `${at} ${node} ${direction === "in" ? "from" : "to"} ${remote}\n${text}`;

/** Downloads the messages as `sip-NAME.txt`. */
export function saveTrace(messages: SipMessage[], name: string): void {
  saveFile(new Blob([messages.map(asText).join("\n")], { type: "text/plain" }), `sip-${name}.txt`);
}
