import { Button, Text } from "@mantine/core";
import { type Schemas, api, isProvider, useAll, useAllows, useSession, useTenant } from "../api";
import { t } from "../i18n";
import { FieldRow, FormDialog, SelectField, SimpleTable, useAction, useForm } from "../kit";
import { toOptions } from "../pbx/fields";

const MAIL = "/v1/tenants/{tenant}/report-mails/{user}";
const SCHEDULES: Record<Schemas["ReportPeriod"], string> = {
  day: t("Every day"),
  week: t("Every week"),
  month: t("Every month"),
};

function Recipients({ tenant }: { tenant: string }) {
  const mails = useAll("/v1/tenants/{tenant}/report-mails", { path: { tenant } }).data;
  const cancel = useAction((user: string) => api.delete(MAIL, { path: { tenant, user } }));
  const button = (user: string) => (
    <Button size="xs" variant="default" onClick={() => cancel.run(user)}>
      {t("Unsubscribe")}
    </Button>
  );
  if (!mails?.length) return null;
  return (
    <SimpleTable
      label={t("Recipients")}
      rows={mails}
      rowKey={({ user }) => user}
      columns={[
        { header: t("Recipient"), cell: ({ user }) => user },
        { header: t("Frequency"), cell: ({ every }) => SCHEDULES[every] },
        { header: "", cell: ({ user }) => button(user) },
      ]}
    />
  );
}

export default function MailDialog({ onClose }: { onClose: () => void }) {
  const [tenant, session, enabled] = [useTenant(), useSession(), useAllows("GET /v1/tenants/{tenant}/users")];
  const own = (!isProvider(session) && session.email) || "";
  const users = useAll("/v1/tenants/{tenant}/users", { path: { tenant }, enabled, live: false }).data;
  const readers = users?.filter(({ role }) => role !== "user").map(({ email = "" }) => email) ?? [own];
  const form = useForm<{ user: string; every: Schemas["ReportPeriod"] }>({
    initial: { user: own, every: "week" },
    onSubmit: ({ user, every }) => api.put(MAIL, { path: { tenant, user }, body: { every } }),
    success: t("The report will be mailed"),
    onSuccess: onClose,
  });
  const options = readers.map((value) => ({ value, label: value }));
  return (
    <FormDialog form={form} title={t("Mail this report")} size="lg" onClose={onClose}>
      <Text size="sm">{t("Each e-mail has CSV files for all queues that the recipient may see.")}</Text>
      <Recipients tenant={tenant} />
      <FieldRow>
        <SelectField name="user" label={t("Recipient")} options={options} required />
        <SelectField name="every" label={t("Frequency")} options={toOptions(SCHEDULES)} required />
      </FieldRow>
    </FormDialog>
  );
}
