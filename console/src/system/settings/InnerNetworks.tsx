import { Network } from "lucide-react";
import { type Schemas, api } from "../../api";
import { TextField } from "../../kit";
import { ResourceTable } from "../ResourceTable";

const PATH = "/v1/inner-networks/{key}";

export function InnerNetworks() {
  return (
    <ResourceTable<Schemas["InnerNetwork"]>
      list="/v1/inner-networks"
      label="Inner networks"
      noun="inner network"
      description="The private networks that your customers' webhooks and calendars may reach. Tandem refuses all other
        private addresses."
      icon={Network}
      keyOf={({ network }) => network}
      columns={[{ header: "Network", sort: "network", cell: ({ network }) => network }]}
      isImmutable
      blank={{}}
      save={(body) => api.put(PATH, { path: { key: body.network ?? "" }, body })}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Webhooks and calendars can reach only public addresses."
      removal="Webhooks and calendars in this network stop working."
      fields={() => (
        <TextField
          name="network"
          label="Network"
          required
          placeholder="10.20.0.0/24"
          description="An address, or a network in CIDR notation. Every customer can send requests to it."
          data-autofocus
        />
      )}
    />
  );
}
