import type { ReactNode } from "react";
import { type Schemas, api } from "../../api";
import { t } from "../../i18n";
import { FormDialog, TextAreaField, TextField, useForm } from "../../kit";

const BYTES_MAX = { outcome: 64, note: 2_000 };

const lengthError = (text = "", most: number): string | false =>
  new TextEncoder().encode(text).length > most && t("This text is too long.");

interface Props {
  tenant: string;
  call: Schemas["InteractionView"];
  onClose: () => void;
}

/** Edits the user's own note on an ended call. */
export default function NoteDialog({ tenant, call, onClose }: Props): ReactNode {
  const own = call.notes?.find((note) => note.own);
  const form = useForm<Schemas["CallNoteBody"]>({
    initial: { outcome: own?.outcome, note: own?.note },
    // An incoming call replaces the softphone's list, and with it this dialog.
    draft: `call-note/${tenant}/${call.id}`,
    validate: ({ outcome, note }) => ({
      outcome: lengthError(outcome, BYTES_MAX.outcome),
      note: lengthError(note, BYTES_MAX.note),
    }),
    onSubmit: (body) => api.put("/v1/tenants/{tenant}/interactions/{id}/note", { path: { tenant, id: call.id }, body }),
    success: t("Note saved"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Note on the call")} onClose={onClose}>
      <TextField name="outcome" label={t("Outcome")} placeholder={t("For example, quote sent")} data-autofocus />
      <TextAreaField
        name="note"
        label={t("Note")}
        description={t("Everybody who sees the call can read it. To remove it, empty both fields.")}
      />
    </FormDialog>
  );
}
