// The trunk form's validation and request body.

import type { Schemas } from "../../api";
import type { FormErrors } from "../../kit";
import { badName, tidyName } from "../checks";

export type Trunk = Schemas["Trunk"];

function badPrefix(prefixes: string[] = []) {
  const bad = prefixes.find((prefix) => !/^\+\d{0,15}$/.test(prefix));
  return bad !== undefined && `“${bad}” is not a prefix. A prefix is + and digits, such as +44.`;
}

/** `saved` is the stored trunk, whose password stays as long as the user name does. */
export function validate(trunk: Trunk, saved?: Trunk): FormErrors {
  const { auth, preset, called_format, caller_format, inbound_format } = trunk;
  const nameError = badName(trunk.name) || (!saved && tidyName(trunk.name) === "new" && "Choose another name.");
  if (preset === "teams") return { name: nameError };
  const needsUser = auth?.password || auth?.register || (trunk.from_user ?? preset ?? "").match(/^(username|account)/);
  const needsPassword = auth?.username && auth.username !== saved?.auth?.username;
  const isNational = [preset, called_format, caller_format, inbound_format].includes("national");
  return {
    name: nameError,
    "auth.username": !!needsUser && !auth?.username && "These settings need a user name.",
    "auth.password": !!needsPassword && !auth?.password && "Enter the password for this user name.",
    prefixes: badPrefix(trunk.prefixes),
    brings: badPrefix(trunk.brings),
    country: isNational && !trunk.country && "National numbers need the carrier's country.",
  };
}

/** Leaves out the groups of settings that the user has emptied. */
export function toBody(trunk: Trunk, isNew = false): Trunk {
  const { name, preset, teams, proxy, backup_proxies, from, options_ping, client_certificate } = trunk;
  if (preset === "teams") {
    // The server fills in Microsoft's values where a new trunk has none. It keeps omitted emergency settings.
    const emergency = { emergency_preferred: false, emergency_location: "none" as const };
    const changed = { options_ping, client_certificate, ...emergency };
    return { name, preset, teams, proxy, backup_proxies, from, ...(!isNew && changed) };
  }
  const hasHours = trunk.hours?.open?.length || trunk.hours?.holidays?.length;
  return {
    ...trunk,
    teams: undefined,
    // The server keeps these if they are omitted.
    emergency_caller_id: trunk.emergency_caller_id ?? "",
    inbound_rate_deck: trunk.inbound_rate_deck ?? "",
    tenant: trunk.tenant ?? "",
    auth: trunk.auth?.username ? trunk.auth : undefined,
    hours: hasHours ? trunk.hours : undefined,
  };
}
