// Gives the page's tenant a block of consecutive DIDs with one destination.

import type { ReactNode } from "react";
import { api, useTenant } from "../../api";
import { t } from "../../i18n";
import { FieldRow, FormDialog, TextField, useForm } from "../../kit";
import { type Block, NUMBER_BLOCKS, ProductField, blockError, sizeOf, useEnds } from "./block";
import { BoundDestination } from "./fields";

export default function BlockDialog({ onClose }: { onClose: () => void }): ReactNode {
  const [path, endsOf] = [{ tenant: useTenant() }, useEnds()];
  const form = useForm<Partial<Block>>({
    initial: {},
    validate: (values) => ({ last: blockError(endsOf(values)) }),
    onSubmit: (values) => api.post(NUMBER_BLOCKS, { path, body: { ...values, ...endsOf(values) } as Block }),
    success: t("Numbers assigned"),
    onSuccess: onClose,
  });
  const count = sizeOf(endsOf(form.values));
  const submitLabel = count > 0 ? t("Assign {count, plural, one {# number} other {# numbers}}", { count }) : undefined;
  return (
    <FormDialog form={form} title={t("Assign a block")} submitLabel={submitLabel} onClose={onClose}>
      <FieldRow>
        <TextField name="first" type="tel" label={t("First number")} required data-autofocus />
        <TextField name="last" type="tel" label={t("Last number")} required />
      </FieldRow>
      <BoundDestination />
      <ProductField />
    </FormDialog>
  );
}
