import { Checkbox, Stack } from "@mantine/core";
import { useState } from "react";
import { t } from "../i18n";
import { ConfirmButton, toast } from "../kit";

interface Props {
  /** The entry's type and key, such as "extension 101", or a number of entries. */
  name: string;
  /** The label in a toolbar. */
  label?: string;
  /** Returns the resources that were left out. */
  restore: (skipConflicts: boolean) => Promise<string[]>;
}

export function RestoreButton({ name, label, restore }: Props) {
  const [skipsConflicts, setSkipsConflicts] = useState(false);
  const confirm = async () => {
    const leftOut = await restore(skipsConflicts);
    if (leftOut.length > 0) toast.warning(t("Restored without {leftOut}", { leftOut: leftOut.join(", ") }));
    else toast.success(t("Restored"));
  };
  const message = (
    <Stack gap="sm">
      {t(
        "What you restore is in service again at once, with its old passwords and secrets. API tokens do " +
          "not return.",
      )}
      <Checkbox
        label={t("Leave out what conflicts")}
        description={t("Such items, like a phone number that was ported out, are deleted for good.")}
        checked={skipsConflicts}
        onChange={(event) => setSkipsConflicts(event.currentTarget.checked)}
      />
    </Stack>
  );
  return (
    <ConfirmButton
      size={label ? "sm" : "xs"}
      danger={false}
      title={t("Restore {name}?", { name })}
      message={message}
      confirmLabel={t("Restore")}
      onConfirm={confirm}
    >
      {label ?? t("Restore")}
    </ConfirmButton>
  );
}
