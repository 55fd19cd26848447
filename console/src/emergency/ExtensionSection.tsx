import type { Schemas } from "../api";
import { t } from "../i18n";
import { DescriptionList, Section, StatusBadge, formatPhone } from "../kit";
import { useName } from "../kit/names";
import { fullAddress } from "./address";
import { LocationField } from "./fields";

/** An extension's live field `emergency`. */
interface Presented {
  callback?: string | null;
  address?: Schemas["PostalAddress"] | null;
  location?: string | null;
  located_by?: string | null;
}

const LOCATED_BY: Record<string, string> = {
  device: t("the desk phone's location"),
  network: t("by the phone's network"),
  extension: t("the extension's location"),
  default: t("the default location"),
};

const missing = (text: string) => <StatusBadge tone="warning">{text}</StatusBadge>;

/** The `location` of the surrounding form, and what an emergency call of the saved extension would present. */
export function EmergencySection({ saved }: { saved: Schemas["Extension"] }) {
  const { callback, address, location, located_by } = (saved.emergency ?? {}) as Presented;
  const place = useName("location", location ?? "");
  const rule = LOCATED_BY[located_by ?? ""];
  return (
    <Section
      title={t("Emergency calls")}
      description={t("The number and address are those of the phone that registered last, with the saved settings.")}
    >
      <LocationField
        description={t("A desk phone's own location, or one that lists the phone's network, takes precedence.")}
        placeholder={t("The default location")}
      />
      <DescriptionList
        items={[
          { label: t("Presented number"), value: callback ? formatPhone(callback) : missing(t("No phone number")) },
          { label: t("Address"), value: fullAddress(address) || missing(t("No address")) },
          !!location && { label: t("Location in use"), value: rule ? `${place} (${rule})` : place },
        ]}
      />
    </Section>
  );
}
