import { t } from "../i18n";
import { TagsField } from "../kit";

/** The `allowed_networks` of the surrounding form. The API keeps a list that is omitted, and drops an empty one. */
export function AllowedNetworks({ of }: { of: "tenant" | "extension" }) {
  const meaning = t("Phones can register and call only from these addresses or networks. Emergency calls always work.");
  const ifEmpty =
    of === "tenant"
      ? t("An empty list allows all. An extension's own list replaces this one.")
      : t("If the list is empty, that of the account settings applies.");
  return (
    <TagsField
      name="allowed_networks"
      label={t("Allowed networks")}
      description={`${meaning} ${ifEmpty}`}
      placeholder={t("Example: {rules}", { rules: "198.51.100.0/24" })}
    />
  );
}
