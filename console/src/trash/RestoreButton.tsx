import { Checkbox, Stack } from "@mantine/core";
import { useState } from "react";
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
    if (leftOut.length > 0) toast.warning(`Restored without ${leftOut.join(", ")}`);
    else toast.success("Restored");
  };
  const message = (
    <Stack gap="sm">
      What you restore is in service again at once, with its old passwords and secrets. API tokens do not return.
      <Checkbox
        label="Leave out what conflicts"
        description="Such items, like a phone number that was ported out, are deleted for good."
        checked={skipsConflicts}
        onChange={(event) => setSkipsConflicts(event.currentTarget.checked)}
      />
    </Stack>
  );
  return (
    <ConfirmButton
      size={label ? "sm" : "xs"}
      danger={false}
      title={`Restore ${name}?`}
      message={message}
      confirmLabel="Restore"
      onConfirm={confirm}
    >
      {label ?? "Restore"}
    </ConfirmButton>
  );
}
