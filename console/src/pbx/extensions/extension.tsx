import type { Schemas } from "../../api";
import { t } from "../../i18n";
import { StatusBadge } from "../../kit";

export type Extension = Schemas["Extension"];
export const EXTENSION = "/v1/tenants/{tenant}/extensions/{key}";

export function RegistrationBadge({ extension: { registrations = 0, pbx } }: { extension: Extension }) {
  if (pbx?.address) return <StatusBadge tone="info">{t("PBX by IP address")}</StatusBadge>;
  if (registrations === 0) return <StatusBadge>{t("Not registered")}</StatusBadge>;
  return (
    <StatusBadge tone="good">
      {registrations === 1 ? t("Registered") : t("{registrations} phones registered", { registrations })}
    </StatusBadge>
  );
}

/** The forwarding of a new extension. */
export const TO_VOICEMAIL = { busy: "voicemail", no_answer: "voicemail", unreachable: "voicemail" };
