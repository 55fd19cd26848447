// The tenant's app registration at Microsoft, with which Tandem reads calendars.

import { Alert, Button, Code, List, Text } from "@mantine/core";
import { CircleAlert } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, useCurrent, useTenant } from "../api";
import { rich, t } from "../i18n";
import { ConfirmButton, DescriptionList, FormDialog, SecretField, Section, TextField, sentence, useForm } from "../kit";
import { NationalCloud } from "./NationalCloud";

type App = Schemas["MicrosoftApp"];

const PATH = "/v1/tenants/{tenant}/microsoft-apps/{key}";
const NEW_APP: App = { name: "outlook" };

function AppDialog({ app, onClose }: { app?: App; onClose: () => void }) {
  const tenant = useTenant();
  const form = useForm({
    initial: useCurrent(PATH, { tenant, key: app?.name }, app) ?? NEW_APP,
    onSubmit: (body) => api.put(PATH, { path: { tenant, key: body.name ?? "" }, body }),
    success: t("Microsoft app saved"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={app ? t("Edit Microsoft app") : t("Connect Outlook")} size="lg" onClose={onClose}>
      <List type="ordered" size="sm" spacing={4}>
        <List.Item>{t("In the Microsoft Entra admin center, add an app registration.")}</List.Item>
        <List.Item>
          {rich("Give it the application permission {code} of Microsoft Graph, and grant admin consent.", {
            code: <Code>Calendars.Read</Code>,
          })}
        </List.Item>
        <List.Item>
          {t("Create a client secret, and enter its value here with the two IDs from the overview.")}
        </List.Item>
      </List>
      <TextField name="directory_id" label={t("Directory (tenant) ID")} required data-autofocus />
      <TextField name="client_id" label={t("Application (client) ID")} required />
      <SecretField
        name="client_secret"
        label={t("Client secret")}
        required={!app}
        placeholder={app && t("Unchanged")}
      />
      <NationalCloud isUsed={Boolean(app?.login_url || app?.graph_url)}>
        <Text size="sm" c="dimmed">
          {t("Leave both empty for the global service. If you change one, enter the client secret again.")}
        </Text>
        <TextField name="login_url" label={t("Login URL")} placeholder="https://login.microsoftonline.com" />
        <TextField name="graph_url" label={t("Graph URL")} placeholder="https://graph.microsoft.com" />
      </NationalCloud>
    </FormDialog>
  );
}

function Connected({ app }: { app: App }) {
  return (
    <>
      {Boolean(app.last_error) && (
        <Alert color="red" icon={<CircleAlert size={18} />} title={t("Calendars cannot be read")}>
          {sentence(app.last_error)}
        </Alert>
      )}
      <DescriptionList
        items={[
          { label: t("Directory (tenant) ID"), value: <Code>{app.directory_id}</Code> },
          { label: t("Application (client) ID"), value: <Code>{app.client_id}</Code> },
        ]}
      />
    </>
  );
}

export function OutlookApp({ app }: { app?: App }) {
  const [isEditing, setEditing] = useState(false);
  const tenant = useTenant();
  const actions = (
    <>
      <Button variant={app ? "default" : "filled"} onClick={() => setEditing(true)}>
        {app ? t("Edit") : t("Connect Outlook")}
      </Button>
      {app && (
        <ConfirmButton
          title={t("Disconnect Outlook?")}
          message={t("Outlook calendars no longer set do not disturb. The extensions keep their mailboxes.")}
          success={t("Outlook disconnected")}
          onConfirm={() => api.delete(PATH, { path: { tenant, key: app.name ?? "" } })}
        >
          {t("Disconnect")}
        </ConfirmButton>
      )}
    </>
  );
  return (
    <Section
      title={t("Outlook calendars")}
      description={t("Only the times of events are read, every five minutes.")}
      actions={actions}
    >
      {app ? (
        <Connected app={app} />
      ) : (
        <Text size="sm">{t("Outlook is not connected. One connection serves all your users.")}</Text>
      )}
      {isEditing && <AppDialog app={app} onClose={() => setEditing(false)} />}
    </Section>
  );
}
