// The vendors that have a provisioning template, and their common models.
// The numbers of BLF keys follow crates/state/src/telephony/tenants/key_layout.rs. A saved phone's `surplus_keys` is authoritative.

import type { Schemas } from "../../api";
import { t, verbatim } from "../../i18n";

interface Vendor {
  label: string;
  /** The number of BLF keys by model. */
  models: Record<string, number>;
  /** The number of ports of each analogue adapter, by a part of its model's name. */
  ports?: Record<string, number>;
  /** The number of keys by expansion module. */
  modules?: Record<string, number>;
  /** Where the phone's web interface takes the provisioning URL. */
  setting: string;
}

export const VENDORS: Record<string, Vendor> = {
  yealink: {
    label: "Yealink",
    models: {
      t30p: 0,
      t31g: 1,
      t33g: 11,
      t42u: 14,
      t43u: 20,
      t44u: 23,
      t46u: 26,
      t48u: 28,
      t53w: 20,
      t54w: 26,
      t57w: 28,
      w60b: 0,
      w70b: 0,
      w75dm: 0,
      w80dm: 0,
      w90dm: 0,
    },
    modules: { exp40: 40, exp43: 60, exp50: 60 },
    setting: verbatim("Settings › Auto Provision › Server URL"),
  },
  grandstream: {
    label: "Grandstream",
    models: {
      ...{ grp2601: 0, grp2612: 15, grp2613: 23, grp2614: 22, grp2615: 39, grp2616: 22, gxp2135: 31, gxp2170: 47 },
      ...{ ht801: 0, ht801v2: 0, ht802: 0, ht802v2: 0, ht812: 0, ht814: 0, ht818: 0 },
    },
    ports: { ht801: 1, ht802: 2, ht812: 2, ht814: 4, ht818: 8 },
    modules: { gbx20: 40, gxp2200ext: 40 },
    setting: verbatim("Maintenance › Upgrade and Provisioning › Config Server Path"),
  },
  snom: {
    label: "Snom",
    models: { d335: 31, d385: 47, d735: 31, d785: 23, d862: 31, d865: 39 },
    modules: { d3: 18, d7: 18, d7c: 48 },
    setting: verbatim("Advanced › Update › Setting URL"),
  },
  poly: {
    label: "Poly",
    models: { vvx150: 1, vvx250: 3, vvx350: 5, vvx450: 11, vvx501: 11, vvx601: 15 },
    modules: { em50: 90, "vvx-em": 84 },
    setting: verbatim("Settings › Provisioning Server"),
  },
  cisco: {
    label: "Cisco",
    models: {
      ...{ 6821: 1, 6841: 3, 6851: 3, 6871: 5, 7821: 1, 7841: 3, 8841: 9, 8851: 9, 8861: 9 },
      ...{ ata191: 0, ata192: 0, spa112: 0, spa122: 0 },
    },
    ports: { ata191: 2, ata192: 2, spa112: 2, spa122: 2 },
    modules: { bekem: 36, "8800-a-kem": 28, "8800-v-kem": 28, "68kem": 28 },
    setting: verbatim("Voice › Provisioning › Profile Rule"),
  },
  fanvil: {
    label: "Fanvil",
    models: {
      ...{ x4u: 32, x5u: 33, x6u: 64, x210: 105, v62: 14, v63: 20, v64: 20, v65: 44, v66: 115, v67: 115 },
      ...{ x2p: 0, x3g: 0, x3sp: 0, x4: 0, x4g: 0, h5: 0, i30: 0 },
    },
    modules: { em20: 20, em50: 60 },
    setting: verbatim("System › Auto Provision › Static Provisioning Server"),
  },
  gigaset: {
    label: verbatim("Gigaset"),
    models: { n610: 0, n670: 0, n770: 0, n870: 0 },
    setting: verbatim("Settings › System › Provisioning and configuration › Provisioning server"),
  },
};

/** The mobile apps, by their vendor. */
export const APPS: Record<string, { label: string; model: string }> = verbatim({
  linphone: { label: "Linphone", model: "mobile" },
  acrobits: { label: "Groundwire", model: "groundwire" },
});

export const isMobileApp = (vendor = "") => Object.hasOwn(APPS, vendor);

/** A Poly phone monitors at most this many numbers, with its modules. */
const POLY_KEYS_MAX = 50;

export const isDect = ({ vendor, model = "" }: Schemas["Device"]): boolean =>
  vendor === "gigaset" || (vendor === "yealink" && /w(5[236]p|60|7|80|90)/.test(model.replaceAll("-", "")));

/** The name and the number of ports, if the device is an analogue adapter. */
export function adapterOf({ vendor = "", model = "" }: Schemas["Device"]) {
  const typed = modelKey(model).replaceAll("-", "");
  const found = Object.entries(VENDORS[vendor]?.ports ?? {}).find(([name]) => typed.includes(name));
  return found && { name: found[0], ports: found[1] };
}

/** The number of free keys of a phone and of each of its modules, if the console knows the model. */
export function keyCounts({ vendor = "", model = "", lines, expansion_modules }: Schemas["Device"]) {
  const known = VENDORS[vendor];
  const withOneLine = known?.models[modelKey(model)];
  if (withOneLine === undefined) return undefined;
  const own = Math.max(0, withOneLine - (lines?.length ?? 0));
  const most = vendor === "poly" ? POLY_KEYS_MAX - own : Infinity;
  return [own, ...(expansion_modules ?? []).map((name) => Math.min(known?.modules?.[name] ?? 0, most))];
}

export const VENDOR_OPTIONS = Object.entries(VENDORS).map(([value, { label }]) => ({ value, label }));

export function modelLabel(vendor = "", model = ""): string {
  if (isMobileApp(vendor)) return `${t("Mobile app")} (${APPS[vendor]?.label})`;
  return `${VENDORS[vendor]?.label ?? vendor} ${model.toUpperCase()}`.trim();
}

/** A model as the API takes it: `SIP T54W` becomes `sip-t54w`. */
export function modelKey(typed: string): string {
  return typed.trim().toLowerCase().replace(/\s+/g, "-");
}

export function macKey(typed: string): string {
  return typed.replace(/[\s:.-]/g, "").toLowerCase();
}

export const KEY_PROFILES = "/v1/tenants/{tenant}/key-profiles";
export const DEVICE = "/v1/tenants/{tenant}/devices/{key}";
