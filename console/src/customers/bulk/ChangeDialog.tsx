// Gives the selected customers other plans, another rate deck or other limits, after a dry run.

import { Button, Group, Text } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { type Schemas, api } from "../../api";
import { send } from "../../api/transport";
import { Effect } from "../../effect/Effect";
import { t } from "../../i18n";
import { FormDialog, useForm, useNavigate } from "../../kit";
import { ChangedCustomers, changePath, startText } from "./change";
import { ChangeFields } from "./ChangeFields";
import { type Values, bodyOf, errorsOf } from "./values";

type Change = Schemas["CustomerChangeView"];

const BLANK: Values = { limits: [], notify: true };

/** It replays calls, so it gets more time than a write. */
async function dryRun(body: Schemas["CustomerChangeBody"]): Promise<Change> {
  return (await send("/v1/customer-changes", { method: "POST", body: { ...body, dry_run: true }, slow: true })).json();
}

interface ReviewProps {
  body: Schemas["CustomerChangeBody"];
  preview: Change;
  onBack: () => void;
}

function Review({ body, preview, onBack }: ReviewProps): ReactNode {
  const navigate = useNavigate();
  const form = useForm({
    initial: {},
    onSubmit: () => api.post("/v1/customer-changes", { body }),
    success: body.start ? t("Change scheduled") : t("Customers changed"),
    onSuccess: ({ id }) => navigate(changePath(id)),
  });
  const count = preview.customer_count;
  const unnotified = preview.customers.filter(({ state, notice_to }) => state !== "unchanged" && !notice_to).length;
  return (
    <FormDialog form={form} size="960px" title={t("Preview of the change")} submitLabel={false} onClose={onBack}>
      <Text size="sm">
        {t("First day")}: {startText(preview)}.{" "}
        {preview.notify &&
          unnotified > 0 &&
          t("Customers that get no notice, for lack of an address or a mail relay: {count}.", { count: unnotified })}
      </Text>
      <Effect impact={preview.impact} />
      <ChangedCustomers change={preview} />
      <Group justify="flex-end" gap="xs">
        <Button variant="default" onClick={onBack}>
          {t("Back")}
        </Button>
        <Button type="submit" disabled={count === 0} loading={form.isSubmitting}>
          {t("Change {count, plural, one {# customer} other {# customers}}", { count })}
        </Button>
      </Group>
    </FormDialog>
  );
}

export default function ChangeDialog({ tenants, onClose }: { tenants: string[]; onClose: () => void }): ReactNode {
  const [entered, setEntered] = useState(BLANK);
  const [preview, setPreview] = useState<Change>();
  const form = useForm({
    initial: entered,
    validate: errorsOf,
    onSubmit: (values) => dryRun(bodyOf(values, tenants)),
    onSuccess: (result, values) => {
      setEntered(values);
      setPreview(result);
    },
  });
  if (preview) return <Review body={bodyOf(entered, tenants)} preview={preview} onBack={() => setPreview(undefined)} />;
  const title = t("Change {count, plural, one {# customer} other {# customers}}", { count: tenants.length });
  return (
    <FormDialog form={form} size="lg" title={title} submitLabel={t("Preview changes")} onClose={onClose}>
      <ChangeFields values={form.values} />
    </FormDialog>
  );
}
