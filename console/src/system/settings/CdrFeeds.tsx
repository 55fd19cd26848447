import { Webhook } from "lucide-react";
import { type Schemas, api } from "../../api";
import { SecretField, SelectField, TextField } from "../../kit";
import { ResourceTable } from "../ResourceTable";

const PATH = "/v1/cdr-feeds/{key}";
const FORMATS: Record<Schemas["CdrFormat"], string> = { json: "JSON", csv: "CSV", classic: "Tab-separated" };

export function CdrFeeds() {
  return (
    <ResourceTable<Schemas["CdrFeed"]>
      list="/v1/cdr-feeds"
      label="CDR feeds"
      noun="CDR feed"
      description="A feed delivers each new CDR to a webhook or to files on the nodes, in order and at least once."
      icon={Webhook}
      keyOf={(feed) => feed.name}
      columns={[
        { header: "Name", sort: "name", cell: (feed) => feed.name },
        { header: "Destination", cell: (feed) => feed.url || "Daily files on each node" },
        { header: "Format", cell: (feed) => FORMATS[feed.format ?? "json"] },
      ]}
      blank={{ format: "json" }}
      save={(body, isNew) => (isNew ? api.create : api.put)(PATH, { path: { key: body.name ?? "" }, body })}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Add a feed to send CDRs to your billing system as calls end."
      removal="The feed delivers no further CDRs, including those that are still waiting."
      fields={({ url }, isNew) => (
        <>
          {isNew && <TextField name="name" label="Name" required placeholder="billing" data-autofocus />}
          <TextField
            name="url"
            label="Webhook URL"
            placeholder="https://billing.example.com/cdrs"
            description="If empty, each node writes one file per day in its data directory."
          />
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
      )}
    />
  );
}
