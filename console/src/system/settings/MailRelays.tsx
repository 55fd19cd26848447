import { Mail } from "lucide-react";
import { type Schemas, api } from "../../api";
import { FieldRow, SecretField, TextField } from "../../kit";
import { ResourceTable } from "../ResourceTable";

type Relay = Schemas["MailRelay"];

const PATH = "/v1/mail-relays/{key}";

function validate({ server, auth }: Relay, saved?: Relay) {
  const keepsPassword = auth?.username === saved?.auth?.username && server === saved?.server;
  return {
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
        { header: "User name", secondary: true, cell: (relay) => relay.auth?.username },
      ]}
      blank={{}}
      validate={validate}
      save={(relay, isNew) => {
        const body = { ...relay, auth: relay.auth?.username ? relay.auth : undefined };
        return (isNew ? api.create : api.put)(PATH, { path: { key: relay.name ?? "" }, body });
      }}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Without a relay, Tandem sends no e-mail."
      removal="Without another relay, Tandem sends no e-mail."
      fields={(_, isNew) => (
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
        </>
      )}
    />
  );
}
