import { Alert, Stack, Text } from "@mantine/core";
import { CircleAlert, Webhook } from "lucide-react";
import { type Schemas, api } from "../../api";
import { type FormErrors, SecretField, SelectField, StatusBadge, TextAreaField, TextField, sentence } from "../../kit";
import { ResourceTable } from "../ResourceTable";

type Feed = Schemas["CdrFeed"] & { last_error?: unknown };

const PATH = "/v1/cdr-feeds/{key}";
const FORMATS: Record<Schemas["CdrFormat"], string> = { json: "JSON", csv: "CSV", classic: "Tab-separated" };

const isDatabase = (url = "") => /^postgres(ql)?:\/\//.test(url);
const isVerified = (url = "") => isDatabase(url) && url.includes("sslmode=verify-full");

/** Leaves out the fields that the form has hidden. */
function submitted({ name, url, secret, format, table, ca }: Feed): Schemas["CdrFeed"] {
  if (!isDatabase(url)) return { name, url, secret, format };
  return { name, url, secret, table, ca: isVerified(url) ? ca : undefined };
}

function validate({ url = "" }: Feed): FormErrors {
  const hasPassword = isDatabase(url) && /\/\/[^@]*:.*@|password=/.test(url);
  return hasPassword ? { url: "Remove the password from the URL, and enter it in the Password field." } : {};
}

function Status({ feed }: { feed: Feed }) {
  if (!feed.last_error) return <StatusBadge tone="neutral">No failure reported</StatusBadge>;
  return (
    <Stack gap={4} align="flex-start" maw={360}>
      <StatusBadge tone="bad">Failing</StatusBadge>
      <Text size="xs" c="dimmed" style={{ whiteSpace: "normal" }}>
        {sentence(feed.last_error)}
      </Text>
    </Stack>
  );
}

function DatabaseFields({ url, isNew }: { url?: string; isNew: boolean }) {
  return (
    <>
      <SecretField
        name="secret"
        label="Password"
        placeholder={isNew ? undefined : "Unchanged"}
        description={isNew ? "The database user's password." : "Enter it again if you change the URL."}
      />
      <TextField
        name="table"
        label="Table"
        placeholder="cdrs"
        description="Tandem creates the table if it does not exist, and adds one row for each CDR."
      />
      {isVerified(url) && (
        <TextAreaField name="ca" label="CA certificate" description="In PEM form. Needed only for a private CA." />
      )}
    </>
  );
}

function LayoutFields({ url, isNew }: { url?: string; isNew: boolean }) {
  return (
    <>
      <SelectField
        name="format"
        label="Format"
        required
        options={Object.entries(FORMATS).map(([value, label]) => ({ value, label }))}
      />
      {url && (
        <SecretField
          name="secret"
          label="Signing secret"
          placeholder={isNew ? undefined : "Unchanged"}
          description="16 to 128 characters. The receiver needs it to check each request's signature."
        />
      )}
    </>
  );
}

function Fields({ feed: { url, last_error }, isNew }: { feed: Feed; isNew: boolean }) {
  const Details = isDatabase(url) ? DatabaseFields : LayoutFields;
  return (
    <>
      {Boolean(last_error) && (
        <Alert color="red" icon={<CircleAlert size={18} />} title="The feed is failing">
          {sentence(last_error)} The CDRs wait, and calls are not affected.
        </Alert>
      )}
      {isNew && <TextField name="name" label="Name" required placeholder="billing" data-autofocus />}
      <TextField
        name="url"
        label="Webhook or PostgreSQL URL"
        placeholder="https://billing.example.com/cdrs"
        description={
          isDatabase(url)
            ? "As postgres://user@host/database. Append ?sslmode=verify-full to require TLS and check the certificate."
            : "Starts with https://, http:// or postgres://. If empty, each node writes one file per day."
        }
      />
      <Details url={url} isNew={isNew} />
    </>
  );
}

export function CdrFeeds() {
  return (
    <ResourceTable<Feed>
      list="/v1/cdr-feeds"
      label="CDR feeds"
      noun="CDR feed"
      description="A feed delivers each new CDR to a webhook, to a PostgreSQL table or to files on the nodes."
      icon={Webhook}
      keyOf={(feed) => feed.name}
      columns={[
        { header: "Name", sort: "name", cell: (feed) => feed.name },
        { header: "Destination", secondary: true, cell: (feed) => feed.url || "Daily files on each node" },
        {
          header: "Format",
          secondary: true,
          cell: (feed) => (feed.table ? `Table ${feed.table}` : FORMATS[feed.format ?? "json"]),
        },
        { header: "Status", cell: (feed) => <Status feed={feed} /> },
      ]}
      blank={{ format: "json" }}
      validate={validate}
      save={(feed, isNew) =>
        (isNew ? api.create : api.put)(PATH, { path: { key: feed.name ?? "" }, body: submitted(feed) })
      }
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Add a feed to send CDRs to your billing system or database as calls end."
      removal="The feed delivers no further CDRs, including those that are still waiting."
      fields={(feed, isNew) => <Fields feed={feed} isNew={isNew} />}
    />
  );
}
