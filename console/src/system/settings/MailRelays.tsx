import { Mail } from "lucide-react";
import { type Schemas, api } from "../../api";
import { FieldRow, SecretField, StatusBadge, TextField } from "../../kit";
import { ResourceTable } from "../ResourceTable";

type Relay = Schemas["MailRelay"] & { last_error?: unknown };

const PATH = "/v1/mail-relays/{key}";

function validate({ server, auth, oauth }: Relay, saved?: Relay) {
  const keepsPassword = auth?.username === saved?.auth?.username && server === saved?.server;
  const keepsSecret = oauth?.token_url === saved?.oauth?.token_url && server === saved?.server;
  const hasOauth = !!oauth?.token_url;
  return {
    "oauth.token_url": hasOauth && !!auth?.username && "Use either a password or OAuth.",
    "oauth.username": hasOauth && !oauth.username && "Enter the mailbox's address.",
    "oauth.client_id": hasOauth && !oauth.client_id && "Enter the client ID.",
    "oauth.client_secret": hasOauth && !oauth.client_secret && !keepsSecret && "Enter the secret for this server.",
    server: !/^smtp(s|\+tls)?:\/\//.test(server ?? "") && "Start with smtps://, smtp+tls:// or smtp://.",
    "auth.username": !!auth?.password && !auth.username && "A password needs a user name.",
    "auth.password": !!auth?.username && !auth.password && !keepsPassword && "Enter the password for this server.",
  };
}

export function MailRelays() {
  return (
    <ResourceTable<Relay>
      list="/v1/mail-relays"
      label="Mail relays"
      noun="mail relay"
      description="SMTP relays send invitations, voicemail, faxes and invoices. Tandem tries them in name order."
      icon={Mail}
      keyOf={(relay) => relay.name}
      columns={[
        { header: "Name", sort: "name", cell: (relay) => relay.name },
        { header: "Server", cell: (relay) => relay.server },
        { header: "Sender", cell: (relay) => relay.from },
        { header: "User name", secondary: true, cell: (relay) => relay.auth?.username ?? relay.oauth?.username },
        {
          header: "Last error",
          cell: ({ last_error }) =>
            typeof last_error === "string" && (
              <>
                <StatusBadge tone="bad">Failing</StatusBadge> {last_error}
              </>
            ),
        },
      ]}
      blank={{}}
      validate={validate}
      save={(relay, isNew) => {
        const { name, server, from, auth, oauth } = relay;
        const login = { auth: auth?.username ? auth : undefined, oauth: oauth?.token_url ? oauth : undefined };
        const body = { name, server, from, ...login };
        return (isNew ? api.create : api.put)(PATH, { path: { key: relay.name ?? "" }, body });
      }}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Without a relay, Tandem sends no e-mail."
      removal="Without another relay, Tandem sends no e-mail."
      fields={({ oauth }, isNew) => (
        <>
          {isNew && <TextField name="name" label="Name" required placeholder="primary" data-autofocus />}
          <TextField
            name="server"
            label="Server"
            required
            placeholder="smtps://mail.example.com"
            description="smtps:// uses TLS, smtp+tls:// uses STARTTLS, and smtp:// is unencrypted. You can add :PORT."
          />
          <TextField name="from" label="Sender address" required type="email" placeholder="phone@example.com" />
          <FieldRow>
            <TextField name="auth.username" label="User name" />
            <SecretField name="auth.password" label="Password" placeholder={isNew ? undefined : "Unchanged"} />
          </FieldRow>
          <TextField
            name="oauth.token_url"
            label="OAuth token URL"
            description="For a relay that takes access tokens, such as Exchange Online."
          />
          {oauth?.token_url && (
            <>
              <FieldRow>
                <TextField name="oauth.username" label="Mailbox" type="email" />
                <TextField name="oauth.scope" label="Scope" placeholder="https://outlook.office365.com/.default" />
              </FieldRow>
              <FieldRow>
                <TextField name="oauth.client_id" label="Client ID" />
                <SecretField
                  name="oauth.client_secret"
                  label="Client secret"
                  placeholder={isNew ? undefined : "Unchanged"}
                />
              </FieldRow>
            </>
          )}
        </>
      )}
    />
  );
}
