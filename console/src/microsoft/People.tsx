// Each extension's Outlook mailbox and Teams number.

import { Alert } from "@mantine/core";
import { Users } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, useCurrent, useGet, useTenant } from "../api";
import { t } from "../i18n";
import { DataTable, FormDialog, Section, TextField, formatPhone, sentence, useForm } from "../kit";
import { PhoneField } from "../kit/form/PhoneField";
import { toNumber } from "../pbx/names";

type Extension = Schemas["Extension"];

const PATH = "/v1/tenants/{tenant}/extensions/{key}";

/** A mailbox takes the place of a calendar URL. Without a mailbox, such a URL stays. */
function toBody({ calendar, teams_number, ...rest }: Extension): Extension {
  const { mailbox, except, url } = calendar ?? {};
  const kept = url ? calendar : undefined;
  return { ...rest, teams_number: toNumber(teams_number), calendar: mailbox ? { mailbox, except } : kept };
}

function PersonDialog({ extension, onClose }: { extension: Extension; onClose: () => void }) {
  const path = { tenant: useTenant(), key: extension.number ?? "" };
  const error = useGet(PATH, { path }).data?.calendar_error;
  const form = useForm({
    initial: useCurrent(PATH, path, extension),
    onSubmit: (values) => api.put(PATH, { path, body: toBody(values) }),
    success: t("Extension saved"),
    onSuccess: onClose,
  });
  return (
    <FormDialog
      form={form}
      title={t("Extension {number} in Microsoft 365", { number: extension.number })}
      onClose={onClose}
    >
      {Boolean(error) && (
        <Alert color="yellow" title={t("The calendar cannot be read")}>
          {sentence(error)}
        </Alert>
      )}
      <TextField
        name="calendar.mailbox"
        type="email"
        label={t("Outlook mailbox")}
        description={
          extension.calendar?.url
            ? t("Replaces the extension's calendar address.")
            : t("Its meetings set do not disturb.")
        }
        placeholder={t("None")}
        data-autofocus
      />
      <PhoneField
        name="teams_number"
        label={t("Teams number")}
        description={t("The user's phone number in Teams, with its country code.")}
        placeholder={t("None")}
      />
    </FormDialog>
  );
}

export function People() {
  const [editing, setEditing] = useState<Extension>();
  return (
    <Section
      title={t("People")}
      description={t(
        "Select an extension to set its mailbox or its Teams number. Calls in Teams need a trunk from " +
          "your provider.",
      )}
    >
      <DataTable
        list="/v1/tenants/{tenant}/extensions"
        label={t("People")}
        search={t("Name or number")}
        csv={false}
        rowKey={({ number }) => number}
        onRowClick={setEditing}
        columns={[
          { header: t("Extension"), sort: "number", cell: ({ number }) => number },
          { header: t("Name"), sort: "name", secondary: true, cell: ({ name }) => name },
          { header: t("Outlook mailbox"), cell: ({ calendar }) => calendar?.mailbox },
          { header: t("Teams number"), cell: ({ teams_number }) => teams_number && formatPhone(teams_number) },
        ]}
        empty={{
          icon: Users,
          title: t("No extensions yet"),
          description: t("Each Teams or Outlook user needs an extension."),
        }}
      />
      {editing && <PersonDialog extension={editing} onClose={() => setEditing(undefined)} />}
    </Section>
  );
}
