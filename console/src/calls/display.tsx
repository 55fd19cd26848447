// Cells that several call pages share.

import { Text } from "@mantine/core";
import type { Schemas } from "../api";
import { t } from "../i18n";
import { NO_VALUE, StatusBadge, TextLink, formatDate, formatNumber, formatPhone, formatTime, tenantPath } from "../kit";
import { PROVIDER, tenantName, useCalleeNames } from "../kit/names";
import { causeOf } from "./causes";

export type Cdr = Schemas["CdrView"];

export function Party({ number, name }: { number: string; name?: string }) {
  return (
    <>
      <span className={number.startsWith("+") ? "no-wrap" : undefined}>
        {number ? formatPhone(number) : t("Anonymous")}
      </span>
      {name && name !== number && (
        <Text span display="block" size="xs" c="dimmed">
          {name}
        </Text>
      )}
    </>
  );
}

/** The display name of a call flow, ring group, queue or conference, for its key or a target like `queue:sales`. */
export function useTargetName(tenant?: string) {
  const nameOf = useCalleeNames(tenant);
  return (target: string): string | undefined => {
    const [, kind, key = ""] = /^(?:(flow|ring_group|rota|queue|room):)?(.*[a-z].*)$/i.exec(target) ?? [];
    const name = nameOf(key, kind);
    return name === key ? undefined : name;
  };
}

/**
 * A transfer has its target's key as the number, and an older record has a key as the name. `tenant` is for a list of
 * all tenants' calls.
 */
export function Callee({ number, name = "", tenant }: { number: string; name?: string; tenant?: string }) {
  // Such a list loads a tenant's names only for what looks like a key.
  const isWanted = tenant === undefined || /[a-z]/.test(number) || /^[a-z0-9-]+$/.test(name);
  const nameOf = useTargetName(isWanted ? tenant : "");
  const target = nameOf(number);
  return target ? <span>{target}</span> : <Party number={number} name={nameOf(name) ?? name} />;
}

/** A date above its time of day, which keeps the column of a wide table narrow. */
export function StartTime({ at }: { at: string }) {
  return (
    <span className="no-wrap">
      {formatDate(at)}{" "}
      <Text span display="block" size="xs" c="dimmed">
        {formatTime(at)}
      </Text>
    </span>
  );
}

export const partyText = (number: string, name?: string) =>
  name && name !== number ? `${name} (${formatPhone(number)})` : number ? formatPhone(number) : t("Anonymous");

export function toneOf({ cause, status }: Cdr) {
  if (causeOf(cause).tone === "failure") return status === "answered" ? "warning" : "bad";
  return status === "answered" ? "good" : "neutral";
}

export const Outcome = ({ cdr }: { cdr: Cdr }) => (
  <StatusBadge tone={toneOf(cdr)}>{causeOf(cdr.cause).label}</StatusBadge>
);

export const CustomerLink = ({ tenant }: { tenant?: string | null }) =>
  tenant && tenant !== PROVIDER ? (
    <TextLink href={tenantPath(tenant)}>{tenantName(tenant)}</TextLink>
  ) : (
    tenantName(tenant)
  );

export const formatDelay = (ms?: number | null) =>
  ms === null || ms === undefined ? NO_VALUE : `${formatNumber(ms)} ms`;
