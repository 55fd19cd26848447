// The rules that keep phone models and firmware versions from registering and calling.

import { Ban, Plus } from "lucide-react";
import type { Schemas } from "../api";
import { DataTable, LinkButton, Page } from "../kit";
import { May } from "../kit/rights";

function firmwareText({ firmware, firmware_min: min, firmware_max: max }: Schemas["DeniedPhone"]) {
  const range = min && max ? `${min} to ${max}` : (min && `${min} and later`) || (max && `${max} and earlier`);
  return [firmware, range].filter(Boolean).join(", ") || "Any";
}

export default function DenyList() {
  const add = (
    <May to="PUT /v1/denied-phones/{key}">
      <LinkButton href="/denied-phones/new" leftSection={<Plus size={16} />}>
        Add rule
      </LinkButton>
    </May>
  );
  return (
    <Page
      title="Denied phones"
      description="Phones that match a rule can neither register nor call. Emergency calls are never refused."
      actions={add}
    >
      <DataTable
        list="/v1/denied-phones"
        label="Deny rules"
        search="Model or reason"
        columns={[
          { header: "Name", sort: "name", cell: (rule) => rule.name },
          { header: "Model", sort: "model", cell: (rule) => rule.model },
          { header: "Firmware", cell: firmwareText },
          { header: "Reason", secondary: true, cell: (rule) => rule.reason },
        ]}
        rowKey={(rule) => rule.name ?? ""}
        rowHref={(rule) => `/denied-phones/rule/${encodeURIComponent(rule.name ?? "")}`}
        empty={{
          icon: Ban,
          title: "All phones are allowed",
          description: "Deny a model or firmware that is known to break calls or to be insecure.",
        }}
      />
    </Page>
  );
}
