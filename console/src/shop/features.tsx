// Tells an administrator which plan or add-on switches a paid feature on.

import { useTenant } from "../api";
import { FEATURES } from "../customers/plans/PlanDialog";
import { TextLink, humanize, tenantPath } from "../kit";
import { useCatalog } from "./catalog";
import { Notice } from "./Notice";

export const featureLabel = (feature: string) =>
  FEATURES.find(({ value }) => value === feature)?.label ?? humanize(feature);

/** `feature` is a kind of call-flow step, and `subject` its plural name. */
export function FeatureHint({ feature, subject }: { feature: string; subject: string }) {
  const [tenant, catalog] = [useTenant(), useCatalog().data];
  const offers = [...(catalog?.plans ?? []), ...(catalog?.products ?? [])];
  const including = offers.filter(({ features }) => features.includes(feature));
  if (including.length === 0 || including.some(({ subscribed }) => subscribed)) return null;
  const titles = new Intl.ListFormat("en", { type: "disjunction" }).format(including.map(({ title }) => title));
  return (
    <Notice tone="info" title={`${subject} are a paid feature`}>
      Unless your contract includes them, choose {titles} in the{" "}
      <TextLink href={tenantPath(tenant, "shop")}>shop</TextLink>.
    </Notice>
  );
}
