import { useTenant } from "../../api";
import { useManages } from "../../customers/account";
import { rich, t } from "../../i18n";
import { TextLink, tenantPath } from "../../kit";
import type { Catalog } from "../catalog";
import { Notice } from "../Notice";

/** Explains why the tenant cannot order, if it cannot. */
export function OrderBlocker({ catalog }: { catalog: Catalog }) {
  const tenant = useTenant();
  const manages = useManages(tenant);
  if (catalog.can_order) return null;
  if (catalog.available_credit) {
    return (
      <Notice tone="warning" title={t("This account cannot place orders at present")}>
        {rich("The <link>billing page</link> shows the reason.", {
          link: (text) => <TextLink href={tenantPath(tenant, "billing")}>{text}</TextLink>,
        })}
      </Notice>
    );
  }
  return (
    <Notice tone="info" title={t("Orders need an account with a balance")}>
      {manages ? (
        <TextLink href={tenantPath(tenant)}>{t("Start charging this customer")}</TextLink>
      ) : (
        t("Ask your provider to set one up.")
      )}
    </Notice>
  );
}
