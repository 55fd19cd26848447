// The destination of a transfer or of a new call: a number, or one of the tenant's resources.

import { useMay } from "../../api";
import { t } from "../../i18n";
import { FieldRow, PickerField, SelectField, useField } from "../../kit";
import { PhoneField } from "../../kit/form/PhoneField";
import { normalizeNumber } from "../../phone/state";

const KINDS = {
  extension: { label: t("Extension"), picker: "extension", needs: "GET /v1/tenants/{tenant}/extensions" },
  number: { label: t("Phone number"), picker: undefined, needs: "GET /v1/tenants/{tenant}/calls" },
  ring_group: { label: t("Ring group"), picker: "ringGroup", needs: "GET /v1/tenants/{tenant}/ring-groups" },
  queue: { label: t("Queue"), picker: "queue", needs: "GET /v1/tenants/{tenant}/queues" },
  flow: { label: t("Call flow"), picker: "flow", needs: "GET /v1/tenants/{tenant}/flows" },
  room: { label: t("Conference room"), picker: "conference", needs: "GET /v1/tenants/{tenant}/rooms" },
  voicemail: { label: t("Voicemail"), picker: "mailbox", needs: "GET /v1/tenants/{tenant}/extensions" },
} as const;

type Kind = keyof typeof KINDS;

/** Each kind has a field of its own, named as in the API, so that the server's errors land there. */
export type DestinationValues = { kind: Kind } & Partial<Record<Exclude<Kind, "number"> | "to", string>>;

export function destinationOf(values: DestinationValues) {
  if (values.kind === "number") return { to: normalizeNumber(values.to ?? "") };
  return values.kind === "extension" ? { to: values.extension } : { [values.kind]: values[values.kind] };
}

export function DestinationFields({ tenant, hasVoicemail }: { tenant: string; hasVoicemail?: boolean }) {
  const may = useMay();
  const { value: kind = "extension" } = useField<Kind>("kind");
  const { label, picker } = KINDS[kind];
  const options = Object.entries(KINDS)
    .filter(([value, { needs }]) => may(needs) && (hasVoicemail || value !== "voicemail"))
    .map(([value, option]) => ({ value, label: option.label }));
  return (
    <FieldRow>
      <SelectField name="kind" label={t("Destination")} options={options} required />
      {picker ? (
        <PickerField
          key={kind}
          name={kind}
          kind={picker}
          tenant={tenant}
          label={kind === "voicemail" ? t("Mailbox") : label}
          required
        />
      ) : (
        <PhoneField name="to" label={label} placeholder="+44 20 7946 0000" required />
      )}
    </FieldRow>
  );
}
