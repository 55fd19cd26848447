// Cells that several call pages share.

import { Text } from "@mantine/core";
import type { Schemas } from "../api";
import { t } from "../i18n";
import { NO_VALUE, StatusBadge, TextLink, formatDate, formatNumber, formatPhone, formatTime, tenantPath } from "../kit";
import { tenantName, useNames } from "../kit/names";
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

/** A record names a call flow, ring group, queue or conference by its key. This shows its display name. */
export function Callee({ number, name = "" }: { number: string; name?: string }) {
  const names = useNames();
  const shown = ["flow", "ring_group", "queue", "room"].map((kind) => names(kind, name)).find((one) => one !== name);
  return <Party number={number} name={shown ?? name} />;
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
  tenant ? <TextLink href={tenantPath(tenant)}>{tenantName(tenant)}</TextLink> : NO_VALUE;

export const formatDelay = (ms?: number | null) =>
  ms === null || ms === undefined ? NO_VALUE : `${formatNumber(ms)} ms`;
