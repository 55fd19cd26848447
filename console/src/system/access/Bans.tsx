import { ShieldCheck } from "lucide-react";
import { type Schemas, api } from "../../api";
import { ConfirmButton, DataTable, Page, formatDateTime, formatNumber } from "../../kit";

const lift = ({ address }: Schemas["BanView"]) => (
  <ConfirmButton
    needs="DELETE /v1/bans/{address}"
    size="xs"
    danger={false}
    title={`Lift the ban on ${address}?`}
    message="The host can try SIP logins again. Correct its password first, or it is banned again."
    success="Ban lifted"
    onConfirm={() => api.delete("/v1/bans/{address}", { path: { address } })}
  >
    Lift ban
  </ConfirmButton>
);

export default function Bans() {
  return (
    <Page
      title="IP bans"
      description="Tandem bans a host after too many failed SIP logins. Its registered phones keep working."
    >
      <DataTable
        list="/v1/bans"
        label="IP bans"
        search="Address"
        rowKey={(ban) => ban.address}
        columns={[
          { header: "Address", sort: "address", cell: (ban) => ban.address },
          { header: "Failed logins", sort: "guesses", align: "right", cell: (ban) => formatNumber(ban.guesses) },
          { header: "Banned until", sort: "until", cell: (ban) => formatDateTime(ban.until) },
          { header: "", cell: lift },
        ]}
        empty={{ icon: ShieldCheck, title: "No host is banned", description: "A ban appears here until it expires." }}
      />
    </Page>
  );
}
