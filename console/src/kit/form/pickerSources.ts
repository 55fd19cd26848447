// The options of each kind of picker.

import { useDebouncedValue } from "@mantine/hooks";
import { type ListPage, apiUrl, useAll, useAllows, useGet, useSession, useTenant, useUrl } from "../../api";
import { language } from "../../i18n";
import { formatPhone } from "../format";
import { withoutGrouping } from "../search";
import { COUNTRY_CODES } from "./countryCodes";

export interface Option {
  value: string;
  label: string;
}

const LISTS = {
  extension: "/v1/tenants/{tenant}/extensions",
  // The shared mailboxes are listed before these.
  mailbox: "/v1/tenants/{tenant}/extensions",
  number: "/v1/tenants/{tenant}/numbers",
  queue: "/v1/tenants/{tenant}/queues",
  ringGroup: "/v1/tenants/{tenant}/ring-groups",
  rota: "/v1/tenants/{tenant}/rotas",
  flow: "/v1/tenants/{tenant}/flows",
  conference: "/v1/tenants/{tenant}/rooms",
  location: "/v1/tenants/{tenant}/locations",
  nightMode: "/v1/tenants/{tenant}/night-modes",
  holidayList: "/v1/tenants/{tenant}/holiday-lists",
  prompt: "/v1/tenants/{tenant}/objects",
  tenant: "/v1/tenants",
  trunk: "/v1/trunks",
  rateDeck: "/v1/rate-decks",
  plan: "/v1/plans",
} as const;

const displayName = (type: Intl.DisplayNamesType) => new Intl.DisplayNames(language, { type });

function currencies(): Option[] {
  const names = displayName("currency");
  return Intl.supportedValuesOf("currency").map((value) => ({ value, label: `${value} – ${names.of(value)}` }));
}

function countries(): Option[] {
  const names = displayName("region");
  const options = Object.entries(COUNTRY_CODES).map(([value, regions]) => ({
    value,
    label: `${regions.map((region) => names.of(region)).join(", ")} (+${value})`,
  }));
  return options.sort((a, b) => a.label.localeCompare(b.label));
}

function timeZones(): Option[] {
  const zones = new Set(["UTC", ...Intl.supportedValuesOf("timeZone")]);
  return [...zones].map((value) => ({ value, label: value.replaceAll("_", " ") }));
}

const FIXED = { timeZone: timeZones, currency: currencies, country: countries };
const fixedOptions: Partial<Record<PickerKind, Option[]>> = {};
const fixed = (kind: keyof typeof FIXED) => (fixedOptions[kind] ??= FIXED[kind]());

export type PickerKind = keyof typeof LISTS | keyof typeof FIXED;

const isRemote = (kind: PickerKind): kind is keyof typeof LISTS => kind in LISTS;

interface Item {
  number?: string;
  name?: string;
  display_name?: string | null;
  title?: string;
  currency?: string;
}

function toOption({ number, name = "", display_name, title, currency }: Item, kind: PickerKind): Option {
  if (number) return { value: number, label: name ? `${number} – ${name}` : formatPhone(number) };
  const label = display_name || title || name;
  return { value: name, label: currency && kind !== "tenant" ? `${label} (${currency})` : label };
}

const PAGE_SIZE = 100;
/** A reseller cannot list the provider's rate decks and plans, only those that it may assign. */
const OFFERS: Partial<Record<PickerKind, "rate_decks" | "plans">> = { rateDeck: "rate_decks", plan: "plans" };

/** The first page of a list, and the server's matches for `search` if the list is longer. */
export function usePickerOptions(kind: PickerKind, search: string, ownTenant?: string) {
  const pageTenant = useTenant();
  const path = { tenant: ownTenant ?? pageTenant };
  const offer = useSession().role === "reseller" ? OFFERS[kind] : undefined;
  const isReadable = useAllows(isRemote(kind) ? `GET ${LISTS[kind]}` : undefined);
  const list = isRemote(kind) && !offer && isReadable ? apiUrl(LISTS[kind], { path, query: { limit: PAGE_SIZE } }) : "";
  const [q] = useDebouncedValue(withoutGrouping(search.split(" – ")[0] ?? ""), 200);
  const first = useUrl<ListPage<Item>>(list, { enabled: list !== "", live: false });
  const canSearch = q !== "" && Boolean(first.data?.next_cursor);
  const found = useUrl<ListPage<Item>>(apiUrl(list, { query: { q } }), { enabled: canSearch, live: false });
  const offers = useGet("/v1/offers", { enabled: Boolean(offer), live: false });
  const shared = useAll("/v1/tenants/{tenant}/mailboxes", { path, enabled: kind === "mailbox", live: false });
  if (!isRemote(kind)) return { options: fixed(kind), reads: [] };
  const items = offer ? (offers.data?.[offer] ?? []) : [...(first.data?.items ?? []), ...(found.data?.items ?? [])];
  const mailboxes: Item[] = kind === "mailbox" ? (shared.data ?? []) : [];
  // A disabled query shares its state with other users of the same URL.
  const reads = [offer ? offers : first, ...(canSearch ? [found] : []), ...(kind === "mailbox" ? [shared] : [])];
  return { options: [...mailboxes, ...items].map((item) => toOption(item, kind)), reads };
}
