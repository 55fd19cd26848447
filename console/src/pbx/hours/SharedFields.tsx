// The field with which a schedule chooses its night mode, or adds one.

import { useState } from "react";
import { t } from "../../i18n";
import { SelectField, useField } from "../../kit";
import { labelOf, useNightModes } from "./nightMode";
import { NightModeDialog } from "./NightModeDialog";
import { NightModeSwitch } from "./NightModeSwitch";
import { AddShared } from "./SharedSections";

const toOption = (one: { name?: string; display_name?: string | null }) => ({
  value: one.name ?? "",
  label: labelOf(one),
});

/** `saved` is the night mode that the stored schedule has. */
export function NightModeField({ name, saved }: { name: string; saved?: string }) {
  const label = t("Night mode");
  const { value, onChange } = useField<string>(name, { label });
  const modes = useNightModes().data ?? [];
  const [isAdding, setAdding] = useState(false);
  const inUse = modes.find((mode) => mode.name === saved && saved === value);
  return (
    <>
      {modes.length > 0 && (
        <SelectField {...{ name, label }} options={modes.map(toOption)} placeholder={t("None")} clearable />
      )}
      {inUse && <NightModeSwitch mode={inUse} />}
      {!value && <AddShared onClick={() => setAdding(true)}>{t("Add night mode")}</AddShared>}
      {isAdding && <NightModeDialog onSaved={onChange} onClose={() => setAdding(false)} />}
    </>
  );
}
