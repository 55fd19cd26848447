import { t } from "../i18n";
import { Page } from "../kit";
import { Issuers } from "../system/settings/Issuers";

/** A reseller's issuers. Operators have all issuers in their settings. */
export default function OwnIssuers() {
  return (
    <Page title={t("Invoicing")} description={t("Invoice your customers in your own name.")}>
      <Issuers />
    </Page>
  );
}
