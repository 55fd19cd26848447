import type { Schemas } from "../api";

/** An address in one line, with the floor or room that emergency services need. */
export function fullAddress(address?: Schemas["PostalAddress"] | null): string {
  const { name, street, street_2, postcode = "", city = "", region, country } = address ?? {};
  return [name, street, street_2, `${postcode} ${city}`.trim(), region, country].filter(Boolean).join(", ");
}
