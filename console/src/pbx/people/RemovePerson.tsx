// Removes an extension with its users, after the server's dry run has shown what that changes.

import { Alert, Text } from "@mantine/core";
import { ApiError, type Schemas, api, usePreview, useTenant } from "../../api";
import { kindText } from "../../changes/wording";
import { t } from "../../i18n";
import { ServerWarning } from "../../i18n/ServerText";
import { ErrorAlert, FormDialog, Loading, PickerField, SimpleTable, tenantPath, useForm, useNavigate } from "../../kit";
import { useNames } from "../../kit/names";
import { labelOf } from "../../trash/entries";
import { useExtensionLabel } from "../useExtensionLabel";

const REMOVE = "/v1/tenants/{tenant}/people/{number}/remove";

function Effects({ resources, warning_messages: warnings = [] }: Schemas["RemovalView"]) {
  const names = useNames();
  return (
    <>
      <SimpleTable
        label={t("Preview")}
        rows={resources}
        rowKey={({ kind, key }) => `${kind}/${key}`}
        columns={[
          { header: t("Type"), cell: ({ kind }) => kindText(kind) },
          { header: t("Name"), cell: ({ kind, key }) => labelOf({ kind, key: names(kind, key) }) },
          { header: t("Result"), cell: ({ deleted }) => (deleted ? t("Deleted") : t("Changed")) },
        ]}
      />
      {warnings.map((warning) => (
        <Alert key={warning.text} color="yellow" p="xs">
          <ServerWarning warning={warning} />
        </Alert>
      ))}
    </>
  );
}

export default function RemovePerson({ number, onClose }: { number: string; onClose: () => void }) {
  const [tenant, navigate, name] = [useTenant(), useNavigate(), useExtensionLabel()(number)];
  const path = { tenant, number };
  const form = useForm<{ successor?: string }>({
    initial: {},
    onSubmit: (body) => api.post(REMOVE, { path, body }),
    success: t("Person removed"),
    onSuccess: () => navigate(tenantPath(tenant, "extensions")),
  });
  const { data, error, isLoading } = usePreview(REMOVE, { path, body: { ...form.values, dry_run: true } });
  const needsSuccessor = error instanceof ApiError && error.field === "successor" && error.reason === "required";
  const title = t("Remove {name}?", { name });
  return (
    <FormDialog form={form} title={title} submitLabel={t("Remove person")} danger size="lg" onClose={onClose}>
      <Text size="sm">{t("The extension, its login and its voicemail go to the trash.")}</Text>
      <PickerField
        name="successor"
        kind="extension"
        label={t("Successor")}
        description={t("Takes over the person's numbers, and each group or queue that would be empty.")}
        required={needsSuccessor}
      />
      {needsSuccessor ? (
        <Alert color="yellow">{t("Some calls reach only this person. Who takes over?")}</Alert>
      ) : (
        <ErrorAlert error={error} />
      )}
      {isLoading && <Loading rows={2} />}
      {data && <Effects {...data} />}
    </FormDialog>
  );
}
