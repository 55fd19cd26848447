import { Checkbox, Stack } from "@mantine/core";
import { useState } from "react";
import type { Schemas } from "../api";
import { ConfirmButton, toast } from "../kit";

interface Props {
  /** The entry's type and key, such as "extension 101". */
  name: string;
  restore: (skipConflicts: boolean) => Promise<Schemas["RestoredView"]>;
}

export function RestoreButton({ name, restore }: Props) {
  const [skipsConflicts, setSkipsConflicts] = useState(false);
  const confirm = async () => {
    const { left_out: leftOut } = await restore(skipsConflicts);
    if (leftOut.length > 0) toast.warning(`Restored without ${leftOut.join(", ")}`);
    else toast.success("Restored");
  };
  const message = (
    <Stack gap="sm">
      It is in service again at once, with its old passwords and secrets. API tokens do not return.
      <Checkbox
        label="Leave out what conflicts"
        description="Such items, like a phone number that was ported out, are deleted for good."
        checked={skipsConflicts}
        onChange={(event) => setSkipsConflicts(event.currentTarget.checked)}
      />
    </Stack>
  );
  return (
    <ConfirmButton size="xs" danger={false} title={`Restore ${name}?`} message={message} onConfirm={confirm}>
      Restore
    </ConfirmButton>
  );
}
