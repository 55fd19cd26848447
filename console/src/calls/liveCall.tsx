// The state of an active call, and the button that ends it.

import { type Schemas, api } from "../api";
import { t } from "../i18n";
import { ConfirmButton, StatusBadge, formatDuration, humanize, useNow } from "../kit";
import { partyText } from "./display";

export type LiveCall = Schemas["CallView"];

const STATES: Record<string, string> = { trying: t("Connecting"), answered: t("Connected"), held: t("On hold") };

export const CallState = ({ call: { state } }: { call: LiveCall }) => (
  <StatusBadge tone={state === "answered" ? "good" : state === "held" ? "warning" : "info"}>
    {STATES[state] ?? humanize(state)}
  </StatusBadge>
);

export function Elapsed({ call }: { call: LiveCall }) {
  return formatDuration((useNow() - Date.parse(call.answer ?? call.start)) / 1000);
}

export function HangUpButton({ call, size }: { call: LiveCall; size?: "xs" }) {
  const path = { tenant: call.tenant, id: call.id };
  if (call.may_hang_up === false) return null;
  return (
    <ConfirmButton
      needs="DELETE /v1/tenants/{tenant}/calls/{id}"
      size={size}
      title={t("Hang up this call?")}
      message={t("The call from {from} to {to} ends for both parties.", {
        from: partyText(call.from),
        to: partyText(call.to),
      })}
      success={t("Call ended")}
      onConfirm={() => api.delete("/v1/tenants/{tenant}/calls/{id}", { path })}
    >
      {t("Hang up")}
    </ConfirmButton>
  );
}
