// Tells an administrator which plan or add-on switches a paid feature on.

import { useTenant } from "../api";
import { FEATURES } from "../customers/planFeatures";
import { language, rich, t } from "../i18n";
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
  const titles = new Intl.ListFormat(language, { type: "disjunction" }).format(including.map(({ title }) => title));
  return (
    <Notice tone="info" title={t("{subject} are a paid feature", { subject })}>
      {rich("Unless your contract includes them, choose {titles} in the <link>shop</link>.", {
        titles,
        link: (text) => <TextLink href={tenantPath(tenant, "shop")}>{text}</TextLink>,
      })}
    </Notice>
  );
}
