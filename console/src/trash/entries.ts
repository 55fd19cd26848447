// Restores or purges several entries of the trash, in an order that satisfies their references.

import { type Schemas, errorText, isNotFound } from "../api";
import { t } from "../i18n";
import { apiWord } from "../i18n/apiWords";
import { formatMac, formatPhone } from "../kit";

export type Entry = Schemas["TrashEntryView"];

export interface Actions {
  restore: (id: number, skipConflicts: boolean) => Promise<Schemas["RestoredView"]>;
  purge: (id: number) => Promise<unknown>;
}

/** Gets the IDs of the entries that have left the trash. */
type OnGone = (ids: number[]) => void;

export const typeOf = (entry: Entry) => (entry.kind === "message" ? t("voicemail or fax") : apiWord(entry.kind));

/** People know these by their number or address, so it stays beside the name. */
const KNOWN_BY_KEY = ["extension", "mailbox", "user"];

export function labelOf({ kind, key, display_name }: Pick<Entry, "kind" | "key" | "display_name">): string {
  if (!display_name) return kind === "number" ? formatPhone(key) : kind === "device" ? formatMac(key) : key;
  if (kind === "message") return display_name.replace(/\+\d+/, formatPhone);
  return KNOWN_BY_KEY.includes(kind) ? `${key} (${display_name})` : display_name;
}

export const nameOf = (entry: Entry) => `${typeOf(entry)} ${labelOf(entry)}`;

/** One failure does not stop the others. The error counts what was `done`, and names the first failure. */
async function actOnEach(entries: Entry[], done: string, act: (id: number) => Promise<unknown>, onGone: OnGone) {
  const gone: number[] = [];
  const failures: { entry: Entry; error: unknown }[] = [];
  for (const entry of entries) {
    try {
      await act(entry.id);
      gone.push(entry.id);
    } catch (error) {
      failures.push({ entry, error });
    }
  }
  onGone(gone);
  const [first] = failures;
  if (!first) return;
  if (entries.length === 1) throw first.error;
  const others =
    failures.length > 1
      ? ` ${t("and {count, plural, one {# other} other {# others}}", { count: failures.length - 1 })}`
      : "";
  // The API speaks of its one entry.
  const why = errorText(errorText(first.error).replace(/^Nothing was restored: /, ""));
  const summary = t("{done} {count} of {total} items, but not the {entry}{others}", {
    done,
    count: gone.length,
    total: entries.length,
    entry: nameOf(first.entry),
    others,
  });
  throw new Error(`${summary}. ${why}`);
}

/** A resource is deleted before those that it refers to, so the newest goes first. Returns what was left out. */
export async function restoreAll(entries: Entry[], actions: Actions, skipConflicts: boolean, onGone: OnGone) {
  const leftOut: string[] = [];
  const restore = async (id: number) => {
    leftOut.push(...(await actions.restore(id, skipConflicts)).left_out);
  };
  const newestFirst = [...entries].sort((one, other) => other.id - one.id);
  await actOnEach(newestFirst, t("Restored"), restore, onGone);
  return leftOut;
}

/** An entry may be gone already, because a tenant's entry takes the tenant's other entries with it. */
export function purgeAll(entries: Entry[], actions: Actions, onGone: OnGone) {
  const purge = (id: number) =>
    actions.purge(id).catch((error: unknown) => {
      if (!isNotFound(error)) throw error;
    });
  return actOnEach(entries, t("Purged"), purge, onGone);
}
