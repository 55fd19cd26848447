import { useState } from "react";
import { useGet, useSession } from "../../api";
import { t } from "../../i18n";
import { LinkButton, Loaded, Page, tenantPath } from "../../kit";
import { Created } from "./Created";
import { Wizard } from "./Wizard";
import type { Provisioned } from "./provision";

const BREADCRUMBS = [{ label: t("Customers"), href: "/customers" }];

export default function NewCustomer() {
  const { role, tenant } = useSession();
  const isReseller = role === "reseller";
  const seller = useGet("/v1/tenants/{tenant}", { path: { tenant: tenant ?? "" }, enabled: isReseller, live: false });
  const [result, setResult] = useState<Provisioned>();
  if (result) {
    const open = (
      <LinkButton href={tenantPath(result.tenant)}>
        {t("Open customer")}
      </LinkButton>
    );
    return (
      <Page
        title={t("{displayName} is ready", { displayName: result.displayName })}
        breadcrumbs={BREADCRUMBS}
        width="narrow"
        actions={open}
      >
        <Created result={result} />
      </Page>
    );
  }
  return (
    <Page title={t("Add customer")} breadcrumbs={BREADCRUMBS} width="narrow">
      {isReseller ? (
        <Loaded query={seller}>{(own) => <Wizard seller={own} onDone={setResult} />}</Loaded>
      ) : (
        <Wizard onDone={setResult} />
      )}
    </Page>
  );
}
