import { Waypoints } from "lucide-react";
import { type Schemas, api } from "../../api";
import { nameError } from "../../customers/account";
import { SwitchField, TagsField, TextField } from "../../kit";
import { ResourceTable } from "../ResourceTable";

type SipProxy = Schemas["SipProxy"];

const PATH = "/v1/sip-proxies/{key}";

export function SipProxies() {
  return (
    <ResourceTable<SipProxy>
      list="/v1/sip-proxies"
      label="SIP proxies"
      noun="SIP proxy"
      description="The proxies, SBCs and push servers that send the SIP requests of many users. Their addresses are
        never banned, and give no emergency location."
      icon={Waypoints}
      keyOf={({ name }) => name}
      columns={[
        { header: "Name", sort: "name", cell: ({ name }) => name },
        { header: "Networks", cell: ({ networks }) => networks?.join(", ") },
        { header: "Type", cell: ({ push_server }) => (push_server ? "Push server" : "Proxy") },
      ]}
      blank={{}}
      validate={({ name }, saved) => ({ name: !saved && nameError(name) })}
      save={(body, isNew) => (isNew ? api.create : api.put)(PATH, { path: { key: body.name ?? "" }, body })}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="A proxy counts as one phone's address, so one user's wrong password can get it banned."
      removal="Its address counts as that of its phones again, for bans, allowed networks and emergency locations."
      fields={(_, isNew) => (
        <>
          {isNew && <TextField name="name" label="Name" placeholder="edge" required data-autofocus />}
          <TagsField
            name="networks"
            label="Networks"
            description="The addresses or networks from which it sends, such as 192.0.2.16/30."
            required
          />
          <SwitchField
            name="push_server"
            label="Push server"
            description="It registers in the place of mobile apps, as Acrobits' servers do. Otherwise Tandem takes each
              phone's address from the Via header."
          />
        </>
      )}
    />
  );
}
