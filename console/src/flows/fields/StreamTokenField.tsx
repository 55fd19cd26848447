import { Select } from "@mantine/core";
import { useAll } from "../../api";
import { rich, t } from "../../i18n";
import { tenantPath, TextLink } from "../../kit";
import { STREAM_TOKENS } from "../queries";
import type { FieldProps } from "./props";

const NONE = "@none";

export function StreamTokenField({ tenant, label, error, value, onChange }: FieldProps<string> & { tenant: string }) {
  const { data = [] } = useAll(STREAM_TOKENS, { path: { tenant } });
  const names = [...new Set([...data.map(({ name = "" }) => name), value])].filter(Boolean);
  const description = (
    <>
      {rich("Signs each stream. <link>Manage tokens</link>", {
        link: (text) => <TextLink href={tenantPath(tenant, "stream-tokens")}>{text}</TextLink>,
      })}
    </>
  );
  return (
    <Select
      {...{ label, description, error }}
      data={[{ value: NONE, label: t("None") }, ...names]}
      value={value || NONE}
      allowDeselect={false}
      onChange={(name) => onChange(name === NONE ? "" : (name ?? ""))}
    />
  );
}
