// Starting values for a customer's locale and dial rules. The forms show them, so that they can be checked and changed.

import { language } from "../i18n";

export interface Country {
  /** ISO 3166-1 code. */
  region: string;
  name: string;
  timezone: string;
  currency: string;
  callingCode: string;
  international: string;
  national: string;
  emergency: string[];
}

/** Region, time zone, currency, calling code, international prefix, national prefix, emergency numbers. */
const ROWS = [
  ["AU", "Australia/Sydney", "AUD", "61", "0011", "0", "000 112"],
  ["AT", "Europe/Vienna", "EUR", "43", "00", "0", "112 122 133 144"],
  ["BE", "Europe/Brussels", "EUR", "32", "00", "0", "112 100 101"],
  ["CA", "America/Toronto", "CAD", "1", "011", "1", "911"],
  ["CZ", "Europe/Prague", "CZK", "420", "00", "", "112 150 155 158"],
  ["DK", "Europe/Copenhagen", "DKK", "45", "00", "", "112"],
  ["FI", "Europe/Helsinki", "EUR", "358", "00", "0", "112"],
  ["FR", "Europe/Paris", "EUR", "33", "00", "0", "112 15 17 18"],
  ["DE", "Europe/Berlin", "EUR", "49", "00", "0", "112 110"],
  ["IN", "Asia/Kolkata", "INR", "91", "00", "0", "112 100 101 102 108"],
  ["IE", "Europe/Dublin", "EUR", "353", "00", "0", "112 999"],
  ["IT", "Europe/Rome", "EUR", "39", "00", "", "112 113 115 118"],
  ["JP", "Asia/Tokyo", "JPY", "81", "010", "0", "110 118 119"],
  ["MX", "America/Mexico_City", "MXN", "52", "00", "", "911"],
  ["NL", "Europe/Amsterdam", "EUR", "31", "00", "0", "112"],
  ["NZ", "Pacific/Auckland", "NZD", "64", "00", "0", "111"],
  ["NO", "Europe/Oslo", "NOK", "47", "00", "", "110 112 113"],
  ["PL", "Europe/Warsaw", "PLN", "48", "00", "", "112 997 998 999"],
  ["PT", "Europe/Lisbon", "EUR", "351", "00", "", "112"],
  ["ZA", "Africa/Johannesburg", "ZAR", "27", "00", "0", "112 10111 10177"],
  ["ES", "Europe/Madrid", "EUR", "34", "00", "", "112 061 091"],
  ["SE", "Europe/Stockholm", "SEK", "46", "00", "0", "112"],
  ["CH", "Europe/Zurich", "CHF", "41", "00", "0", "112 117 118 144"],
  ["GB", "Europe/London", "GBP", "44", "00", "0", "999 112"],
  ["US", "America/New_York", "USD", "1", "011", "1", "911"],
] as const;

const regionNames = new Intl.DisplayNames(language, { type: "region" });

export const COUNTRIES: Country[] = ROWS.map(
  ([region, timezone, currency, callingCode, international, national, emergency]) => ({
    region,
    name: regionNames.of(region) ?? region,
    timezone,
    currency,
    callingCode,
    international,
    national,
    emergency: emergency.split(" "),
  }),
);
