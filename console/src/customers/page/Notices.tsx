// A customer's notices: emergency calls, credit, fraud blocks and faults in its configuration.

import { Alert, List } from "@mantine/core";
import { TriangleAlert } from "lucide-react";
import { type Schemas, useAll, useGet } from "../../api";
import { EmergencyNotices } from "../../emergency/Notices";
import { useEmergency, useReferenceWarnings } from "../../emergency/queries";
import { t } from "../../i18n";
import { ServerWarning } from "../../i18n/ServerText";
import { Section, SimpleTable, TextLink, tenantPath } from "../../kit";
import { type Customer, balanceTone, useManages } from "../account";
import { BLOCK_COLUMNS } from "../blocks";

function TopUpAdvice({ tenant }: { tenant: string }) {
  const settings = useGet("/v1/tenants/{tenant}/payment-settings", { path: { tenant }, live: false }).data;
  if (!settings?.available) return t("Ask your provider for a top-up.");
  return <TextLink href={tenantPath(tenant, "billing")}>{t("Top up by card")}</TextLink>;
}

export function Notices({ customer, account }: { customer: Customer; account?: Schemas["AccountView"] }) {
  const tenant = customer.name ?? "";
  const manages = useManages(tenant);
  const blocks = useAll("/v1/tenants/{tenant}/blocks", { path: { tenant } }).data ?? [];
  const warnings = useReferenceWarnings();
  const emergency = useEmergency().data;
  const tone = account && balanceTone(account, customer);
  const icon = <TriangleAlert size={18} />;
  return (
    <>
      {emergency && <EmergencyNotices view={emergency} isLinked />}
      {tone && (
        <Alert color="yellow" role="status" icon={icon} title={tone === "bad" ? t("No credit") : t("Low balance")}>
          {tone === "bad" ? t("Paid calls are refused.") : t("Paid calls stop when the credit runs out.")}{" "}
          {manages ? t("Top up the account.") : <TopUpAdvice tenant={tenant} />}
        </Alert>
      )}
      {warnings.length > 0 && (
        <Alert color="yellow" role="status" icon={icon} title={t("Some settings name numbers that do not exist")}>
          <List size="sm" mah={160} style={{ overflowY: "auto" }} tabIndex={0}>
            {warnings.map((warning) => (
              <List.Item key={warning.text}>
                <ServerWarning warning={warning} />
              </List.Item>
            ))}
          </List>
        </Alert>
      )}
      {blocks.length > 0 && (
        <Section
          title={t("Fraud blocks")}
          description={t("These extensions can call only colleagues and emergency numbers.")}
        >
          <SimpleTable
            label={t("Fraud blocks")}
            rows={blocks}
            rowKey={(block) => block.extension}
            columns={BLOCK_COLUMNS}
          />
        </Section>
      )}
    </>
  );
}
