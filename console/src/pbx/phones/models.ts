// The vendors that have a provisioning template, and their common models.
// The numbers of BLF keys follow state/src/tenants/key_layout.rs. A saved phone's `surplus_keys` is authoritative.

import { verbatim } from "../../i18n";

interface Vendor {
  label: string;
  /** The number of BLF keys by model. */
  models: Record<string, number>;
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
    },
    setting: verbatim("Settings › Auto Provision › Server URL"),
  },
  grandstream: {
    label: "Grandstream",
    models: { grp2601: 0, grp2612: 15, grp2613: 23, grp2614: 22, grp2615: 39, grp2616: 22, gxp2135: 31, gxp2170: 47 },
    setting: verbatim("Maintenance › Upgrade and Provisioning › Config Server Path"),
  },
  snom: {
    label: "Snom",
    models: { d335: 31, d385: 47, d735: 31, d785: 23, d862: 31, d865: 39 },
    setting: verbatim("Advanced › Update › Setting URL"),
  },
  poly: {
    label: "Poly",
    models: { vvx150: 1, vvx250: 3, vvx350: 5, vvx450: 11, vvx501: 11, vvx601: 15 },
    setting: verbatim("Settings › Provisioning Server"),
  },
  cisco: {
    label: "Cisco",
    models: { 6821: 1, 6841: 3, 6851: 3, 6871: 5, 7821: 1, 7841: 3, 8841: 9, 8851: 9, 8861: 9 },
    setting: verbatim("Voice › Provisioning › Profile Rule"),
  },
};

export const VENDOR_OPTIONS = Object.entries(VENDORS).map(([value, { label }]) => ({ value, label }));

export function modelLabel(vendor = "", model = ""): string {
  return `${VENDORS[vendor]?.label ?? vendor} ${model.toUpperCase()}`.trim();
}

/** A model as the API takes it: `SIP T54W` becomes `sip-t54w`. */
export function modelKey(typed: string): string {
  return typed.trim().toLowerCase().replace(/\s+/g, "-");
}

export function macKey(typed: string): string {
  return typed.replace(/[\s:.-]/g, "").toLowerCase();
}

export const DEVICE = "/v1/tenants/{tenant}/devices/{key}";
