import { Alert, Radio, Stack } from "@mantine/core";
import { type Role, type Schemas, api, errorText } from "../../api";
import { CopyField, MultiPickerField, PickerField, ROLE_LABELS, TextField, useField } from "../../kit";

export type User = Schemas["User"];
export const USER = "/v1/tenants/{tenant}/users/{key}";

export const ROLES: [Role, string][] = [
  ["user", "Uses the browser phone, with call history and voicemail."],
  ["supervisor", "Also sees all calls and the wallboard, and monitors agents."],
  ["tenant_admin", "Also manages extensions, numbers, call flows, phones and users."],
];

/** Only a supervisor can have queues. */
export const toBody = (user: User): User => ({ ...user, queues: user.role === "supervisor" ? user.queues : undefined });

export function UserFields() {
  const role = useField<string>("role", { label: "Role" });
  return (
    <>
      <TextField name="name" label="Name" />
      <Radio.Group label="Role" {...role}>
        <Stack gap="xs" my={6}>
          {ROLES.map(([value, description]) => (
            <Radio key={value} value={value} label={ROLE_LABELS[value]} description={description} />
          ))}
        </Stack>
      </Radio.Group>
      <PickerField
        name="extension"
        kind="extension"
        label="Extension"
        description="Gives the user a browser phone and voicemail."
        placeholder="None"
      />
      {role.value === "supervisor" && (
        <MultiPickerField
          name="queues"
          kind="queue"
          label="Supervised queues"
          description="Leave it empty for all queues."
        />
      )}
    </>
  );
}

export type Invitation = Schemas["UserInvitationView"];

export const invite = (tenant: string, key: string) => api.post(`${USER}/invitation`, { path: { tenant, key } });

export function InvitationResult({ email, invitation }: { email: string; invitation: Invitation }) {
  const { link, mailed, mail_error } = invitation;
  return (
    <>
      {mailed ? (
        <Alert color="green">The invitation was sent to {email}.</Alert>
      ) : (
        <Alert color="yellow" title="No e-mail was sent">
          {mail_error && errorText(mail_error)} {link && "Give the link to the user yourself."}
        </Alert>
      )}
      {link && <CopyField label="Invitation link" value={link} description="The user opens it to choose a password." />}
    </>
  );
}
