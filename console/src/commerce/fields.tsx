// Fields that several of the commerce forms share.

import { Input, SegmentedControl } from "@mantine/core";
import { useState } from "react";
import { t } from "../i18n";
import { type Option, SecretField, TagsField, TextField, useField } from "../kit";

export const labelOf = (options: Option[], value?: string | null) => options.find((one) => one.value === value)?.label;

export const toOptions = (labels: Record<string, string>): Option[] =>
  Object.entries(labels).map(([value, label]) => ({ value, label }));

export const NameField = ({ example, description }: { example: string; description?: string }) => (
  <TextField name="name" label={t("Name")} required placeholder={example} description={description} data-autofocus />
);

interface KindProps {
  label: string;
  labels: Record<string, string>;
  value?: string;
  onChange: (kind: string) => void;
}

/** Chooses the kind of a new resource, which decides on the other fields. */
export function KindControl({ label, labels, ...props }: KindProps) {
  return (
    <Input.Wrapper label={label} labelElement="div">
      <SegmentedControl fullWidth aria-label={label} data={toOptions(labels)} {...props} />
    </Input.Wrapper>
  );
}

/** A stored secret stays unless it is typed again. `isNeeded` is for a new resource, or one whose URL has changed. */
export function StoredSecretField({ isNeeded, ...props }: { name: string; label: string; isNeeded: boolean }) {
  return <SecretField {...props} required={isNeeded} placeholder={isNeeded ? undefined : t("Unchanged")} />;
}

/** Whether the form's `url` differs from the one that it opened with. The server then drops the stored secrets. */
export function useIsUrlChanged(): boolean {
  const { value = "" } = useField<string>("url", { label: "API URL" });
  const [saved] = useState(value);
  return value !== saved;
}

export const ApiUrlField = ({ fallback }: { fallback: string }) => (
  <TextField name="url" label="API URL" placeholder={fallback} description={t("Set it only for another server.")} />
);

export const PrefixesField = (props: { description: string }) => (
  <TagsField name="prefixes" label={t("Prefixes")} placeholder="+44" {...props} />
);

export function prefixesError(prefixes: string[] = []): string | false {
  const bad = prefixes.find((prefix) => !/^\+\d{0,15}$/.test(prefix));
  return bad !== undefined && t("{bad} is not a plus sign and digits, such as +44.", { bad });
}

export const agingError = (days = 0) => days > 3650 && t("Enter up to 3,650 days.");
