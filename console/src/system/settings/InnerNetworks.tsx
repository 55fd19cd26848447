import { Network } from "lucide-react";
import { type Schemas, api } from "../../api";
import { SelectField, TagsField, TextField } from "../../kit";
import { ResourceTable } from "../ResourceTable";

type InnerNetwork = Schemas["InnerNetwork"];

const PATH = "/v1/inner-networks/{key}";
const PURPOSES = {
  tenants: "Customers' URLs",
  stir_shaken: "STIR/SHAKEN downloads",
  all: "Customers' URLs and STIR/SHAKEN downloads",
};
const OPTIONS = Object.entries(PURPOSES).map(([value, label]) => ({ value, label }));

/** The API keeps a limit that a request omits, so both are always sent. */
function save({ network = "", purpose, tenants }: InnerNetwork) {
  const body = { network, purpose: purpose ?? "all", tenants: purpose === "stir_shaken" ? [] : (tenants ?? []) };
  return api.put(PATH, { path: { key: network }, body });
}

const openTo = ({ purpose, tenants }: InnerNetwork) =>
  tenants?.length ? `URLs of ${tenants.join(", ")}` : PURPOSES[purpose ?? "all"];

function Fields({ inner, isNew }: { inner: InnerNetwork; isNew: boolean }) {
  return (
    <>
      {isNew && (
        <TextField
          name="network"
          label="Network"
          required
          placeholder="10.20.0.0/24"
          description="An address, or a network in CIDR notation."
          data-autofocus
        />
      )}
      <SelectField
        name="purpose"
        label="Open to"
        options={OPTIONS}
        placeholder={PURPOSES.all}
        description="Any caller can choose the URL of a STIR/SHAKEN download."
      />
      {inner.purpose !== "stir_shaken" && (
        <TagsField
          name="tenants"
          label="Only these customers"
          description="Their names, such as acme. Without any, every customer can send requests to the network."
        />
      )}
    </>
  );
}

export function InnerNetworks() {
  return (
    <ResourceTable<InnerNetwork>
      list="/v1/inner-networks"
      label="Inner networks"
      noun="inner network"
      description="The private networks that your customers' webhooks and calendars may reach. Tandem refuses all other
        private addresses."
      icon={Network}
      keyOf={({ network }) => network}
      columns={[
        { header: "Network", sort: "network", cell: ({ network }) => network },
        { header: "Open to", cell: openTo },
      ]}
      blank={{ purpose: "tenants" }}
      save={save}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Webhooks and calendars can reach only public addresses."
      removal="Webhooks and calendars in this network stop working."
      fields={(inner, isNew) => <Fields inner={inner} isNew={isNew} />}
    />
  );
}
