// The tenant's app registration at Microsoft, with which Tandem reads calendars.

import { Alert, Button, Code, List, Text } from "@mantine/core";
import { CircleAlert } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, useCurrent, useTenant } from "../api";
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
    success: "Microsoft app saved",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={app ? "Edit Microsoft app" : "Connect Outlook"} size="lg" onClose={onClose}>
      <List type="ordered" size="sm" spacing={4}>
        <List.Item>In the Microsoft Entra admin center, add an app registration.</List.Item>
        <List.Item>
          Give it the application permission <Code>Calendars.Read</Code> of Microsoft Graph, and grant admin consent.
        </List.Item>
        <List.Item>Create a client secret, and enter its value here with the two IDs from the overview.</List.Item>
      </List>
      <TextField name="directory_id" label="Directory (tenant) ID" required data-autofocus />
      <TextField name="client_id" label="Application (client) ID" required />
      <SecretField name="client_secret" label="Client secret" required={!app} placeholder={app && "Unchanged"} />
      <NationalCloud isUsed={Boolean(app?.login_url || app?.graph_url)}>
        <Text size="sm" c="dimmed">
          Leave both empty for the global service. If you change one, enter the client secret again.
        </Text>
        <TextField name="login_url" label="Login URL" placeholder="https://login.microsoftonline.com" />
        <TextField name="graph_url" label="Graph URL" placeholder="https://graph.microsoft.com" />
      </NationalCloud>
    </FormDialog>
  );
}

function Connected({ app }: { app: App }) {
  return (
    <>
      {Boolean(app.last_error) && (
        <Alert color="red" icon={<CircleAlert size={18} />} title="Calendars cannot be read">
          {sentence(app.last_error)}
        </Alert>
      )}
      <DescriptionList
        items={[
          { label: "Directory (tenant) ID", value: <Code>{app.directory_id}</Code> },
          { label: "Application (client) ID", value: <Code>{app.client_id}</Code> },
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
        {app ? "Edit" : "Connect Outlook"}
      </Button>
      {app && (
        <ConfirmButton
          title="Disconnect Outlook?"
          message="Outlook calendars no longer set do not disturb. The extensions keep their mailboxes."
          success="Outlook disconnected"
          onConfirm={() => api.delete(PATH, { path: { tenant, key: app.name ?? "" } })}
        >
          Disconnect
        </ConfirmButton>
      )}
    </>
  );
  return (
    <Section
      title="Outlook calendars"
      description="Only the times of events are read, every five minutes."
      actions={actions}
    >
      {app ? (
        <Connected app={app} />
      ) : (
        <Text size="sm">Outlook is not connected. One connection serves all your users.</Text>
      )}
      {isEditing && <AppDialog app={app} onClose={() => setEditing(false)} />}
    </Section>
  );
}
