// The parts of a phone's form that concern its keys: the profile, the expansion modules and the keys themselves.

import { NumberInput, Select } from "@mantine/core";
import { type Schemas, useAll, useTenant } from "../../api";
import { t } from "../../i18n";
import { FieldRow, SelectField, useField } from "../../kit";
import { KeyEditor } from "./KeyEditor";
import { type Key, useTypedKey } from "./keys";
import { KEY_PROFILES, VENDORS, keyCounts } from "./models";

type Device = Schemas["Device"];

const useProfiles = () => useAll(KEY_PROFILES, { path: { tenant: useTenant() } }).data ?? [];

export function KeyProfileField() {
  const options = useProfiles().map(({ name = "", display_name }) => ({ value: name, label: display_name || name }));
  if (options.length === 0) return null;
  return (
    <SelectField
      name="key_profile"
      label={t("Key profile")}
      description={t("Its keys come before the phone's own.")}
      options={options}
      clearable
    />
  );
}

/** A chain of modules of one model. */
export function ModuleFields({ vendor = "" }: { vendor?: string }) {
  const label = t("Expansion module");
  const { value: chain = [], error, onChange } = useField<string[]>("expansion_modules", { label });
  const [model] = chain;
  const names = new Set([...Object.keys(VENDORS[vendor]?.modules ?? {}), ...chain]);
  const set = (name: string, count: number) => onChange(Array.from({ length: count }, () => name));
  if (names.size === 0) return null;
  return (
    <FieldRow>
      <Select
        label={label}
        clearable
        data={[...names].map((value) => ({ value, label: value.toUpperCase() }))}
        error={error}
        value={model ?? null}
        onChange={(next) => (next ? set(next, chain.length || 1) : onChange([]))}
      />
      {model && (
        <NumberInput
          label={t("Number of modules")}
          allowDecimal={false}
          min={1}
          max={6}
          value={chain.length}
          onChange={(count) => Number(count) >= 1 && set(model, Math.min(Number(count), 6))}
        />
      )}
    </FieldRow>
  );
}

/** Shows `keys` and `function_keys` as one list, and stores a changed list in `function_keys`. */
export function PhoneKeys({ phone }: { phone: Device }) {
  const plain = useField<string[]>("keys", { label: t("Keys") });
  const typed = useField<Key[]>("function_keys", { label: t("Keys") });
  const [toTyped, own] = [useTypedKey(), typed.value ?? []];
  const isTyped = (number: string) => own.some(({ type, value }) => value === number && type !== "parking");
  const change = (keys: Key[]) => {
    plain.onChange([]);
    typed.onChange(keys);
  };
  return (
    <KeyEditor
      keys={[...(plain.value ?? []).filter((number) => !isTyped(number)).map(toTyped), ...own]}
      onChange={change}
      error={typed.error ?? plain.error}
      lines={[phone.extension ?? "", ...(phone.lines ?? [])]}
      shared={useProfiles().find(({ name }) => name === phone.key_profile)?.keys}
      sizes={keyCounts(phone)}
      modules={phone.expansion_modules?.length ?? 0}
    />
  );
}
