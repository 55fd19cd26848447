// The labels of a trunk's presets and formats. The examples are those of the trunks guide.

import type { Schemas } from "../../api";
import type { Option } from "../../kit";

export const PRESETS: Record<Schemas["TrunkPreset"], { label: string; description: string; example: string }> = {
  e164: { label: "Standard E.164", description: "All numbers start with +.", example: "+442079460123" },
  digits: { label: "Digits only", description: "Numbers have a country code, but no +.", example: "442079460123" },
  international: {
    label: "International prefix",
    description: "Numbers start with 00, 011 or similar.",
    example: "00442079460123",
  },
  national: { label: "National numbers", description: "Numbers are sent as dialled locally.", example: "02079460123" },
  account_pai: {
    label: "Account with PAI",
    description: "Sends the user name in From, and the caller ID in P-Asserted-Identity.",
    example: "+442079460123",
  },
  account_ppi: {
    label: "Account with PPI",
    description: "Sends the user name in From, and the caller ID in P-Preferred-Identity.",
    example: "+442079460123",
  },
  uk: {
    label: "UK carrier",
    description: "From has the presentation number, and P-Asserted-Identity the network number.",
    example: "+442079460123",
  },
  single_pbx: {
    label: "Single PBX",
    description: "Calls leave from the registered address, and assert the customer's own DID.",
    example: "+442079460123",
  },
  teams: {
    label: "Microsoft Teams",
    description: "Direct Routing for the Teams users of one customer.",
    example: "+442079460123",
  },
};

export const NUMBER_FORMATS = (["e164", "digits", "international", "national"] as const).map((value) => ({
  value,
  label: `${PRESETS[value].label} (${PRESETS[value].example})`,
}));

export const IDENTITY_HEADERS = [
  { value: "pai", label: "P-Asserted-Identity" },
  { value: "ppi", label: "P-Preferred-Identity" },
  { value: "both", label: "Both headers" },
  { value: "none", label: "No header" },
];

export const FROM_USERS = [
  { value: "caller_id", label: "The caller ID" },
  { value: "username", label: "The trunk's user name" },
];

export const DID_LOCATIONS = [
  { value: "request_uri", label: "Request-URI" },
  { value: "to", label: "To header" },
  { value: "p_called_party_id", label: "P-Called-Party-ID header" },
];

export const CALLER_LOCATIONS: Option[] = [
  { value: "pai", label: "P-Asserted-Identity, or else From" },
  { value: "from", label: "From header" },
];

export const ASSERTED_NUMBERS: Option[] = [
  { value: "presented", label: "The presented caller ID" },
  { value: "own", label: "The customer's own DID" },
];

/** The keywords of `source`. Any other value is an IP address. */
export const SOURCES: Option[] = [
  { value: "any", label: "Each node's own address" },
  { value: "registered", label: "The registered address" },
];

export const FORWARDED_CALLER_IDS = [
  { value: "own", label: "The number that forwards the call" },
  { value: "caller", label: "The original caller's number" },
];

export const CODECS = ["PCMA", "PCMU", "G722", "opus", "G729"];
