import { t } from "../../i18n";
import { SearchSelect, useField } from "../../kit";

const OPTIONS = [
  { value: "auto", label: t("Automatic") },
  ...["udp", "tcp", "tls"].map((value) => ({ value, label: value.toUpperCase() })),
];

/** The SIP transport of provisioned phones. The API omits `auto`, and needs it in a request to remove a choice. */
export function TransportField({ name, ...props }: { name: string; label: string; description: string }) {
  const { value, error, onChange } = useField<string>(name, props);
  return (
    <SearchSelect
      {...props}
      searchable={false}
      allowDeselect={false}
      data={OPTIONS}
      error={error}
      value={value ?? "auto"}
      onChange={(next) => onChange(next ?? "auto")}
    />
  );
}
