// The API names resources by their types in the configuration. The console calls some of them differently.

import { ApiError } from "../api";
import { formatMac } from "../kit";

const NOUNS: Record<string, string> = { room: "conference", flow: "call flow" };

/** Rewords the refusal to delete something that is in use, and throws it. */
export function explainInUse(error: unknown): never {
  const users = error instanceof ApiError && /^is referred to by ([^;]+)/.exec(error.message)?.[1];
  if (!users) throw error;
  const list = users
    .replace(/(?<=^|, )(room|flow)(?= )/g, (noun) => NOUNS[noun] ?? noun)
    .replace(/\bdevice (\w{12})\b/g, (_, mac: string) => `desk phone ${formatMac(mac)}`);
  throw new Error(`This item is still used by ${list}. Remove it there first.`);
}
