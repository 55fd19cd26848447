import { Button } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { t } from "../i18n";
import { FormDialog, TextField, useForm } from "../kit";

interface Props {
  /** The present display name. */
  name: string;
  size?: "xs";
  save: (body: { display_name: string }) => Promise<unknown>;
}

function RenameDialog({ name, save, onClose }: Props & { onClose: () => void }): ReactNode {
  const form = useForm({
    initial: { display_name: name },
    onSubmit: save,
    success: t("Name saved"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Rename {name}", { name })} onClose={onClose}>
      <TextField name="display_name" label={t("Name")} required data-autofocus />
    </FormDialog>
  );
}

/** Changes a display name. The key stays. */
export function RenameButton(props: Props): ReactNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button size={props.size} variant="default" onClick={() => setOpen(true)}>
        {t("Rename")}
      </Button>
      {isOpen && <RenameDialog {...props} onClose={() => setOpen(false)} />}
    </>
  );
}
