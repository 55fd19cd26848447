import { Page, PageTabs } from "../../kit";
import { Issuers } from "../../system/settings/Issuers";
import { SetupSteps } from "../SetupSteps";
import { DunningPolicies } from "./DunningPolicies";
import { Gateways } from "./Gateways";

export default function PaymentSettings() {
  return (
    <Page title="Payment settings" description="These settings decide how invoices are issued, paid and dunned.">
      <SetupSteps />
      <PageTabs
        tabs={[
          { value: "gateways", label: "Gateways", content: <Gateways /> },
          { value: "dunning", label: "Dunning", content: <DunningPolicies /> },
          { value: "issuers", label: "Invoice issuers", content: <Issuers /> },
        ]}
      />
    </Page>
  );
}
