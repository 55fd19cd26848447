import { NativeSelect } from "@mantine/core";
import type { ReactNode } from "react";
import { t } from "../i18n";
import { formatPhone } from "../kit/format";
import type { CallerId } from "./callerId";

interface Props {
  offered: CallerId[];
  chosen?: CallerId;
  /** The prefix is empty for the extension's own caller ID. */
  onChange: (prefix: string) => void;
}

export function CallerIdSelect({ offered, chosen, onChange }: Props): ReactNode {
  if (offered.length === 0) return null;
  const options = offered.map(({ did, prefix }) => ({ value: prefix, label: formatPhone(did) }));
  return (
    <NativeSelect
      size="xs"
      label={t("Caller ID")}
      data={[{ value: "", label: t("Default") }, ...options]}
      value={chosen?.prefix ?? ""}
      onChange={(event) => onChange(event.currentTarget.value)}
    />
  );
}
