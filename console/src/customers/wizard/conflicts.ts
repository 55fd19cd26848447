// Finds answers that another tenant uses already. The server still refuses those that the user may not see.

import { type Schemas, api } from "../../api";
import { t } from "../../i18n";
import { type FormErrors, toE164 } from "../../kit";
import { type Answers, STEP } from "./values";

/** A failed search finds nothing, so that it does not block the wizard. */
async function search(kind: Schemas["SearchKind"], q = "") {
  const found = q ? await api.get("/v1/search", { query: { q } }).catch(() => undefined) : undefined;
  return found?.items.filter((one) => one.kind === kind) ?? [];
}

async function companyConflicts({ name, domain: typed, created }: Answers): Promise<FormErrors> {
  const domain = typed?.trim().toLowerCase();
  const [byName, byDomain] = await Promise.all([search("tenant", name), search("tenant", domain)]);
  const owner = byDomain.find(({ key, detail }) => detail === domain && key !== name);
  return {
    name:
      created.length === 0 && byName.some(({ key }) => key === name) && t("A customer with this name exists already."),
    domain: owner && t("The customer {label} uses this SIP domain already.", { label: owner.label }),
  };
}

async function didConflicts({ name, did, dial_rules: rules }: Answers, seller?: string): Promise<FormErrors> {
  const number = toE164(did ?? "", rules);
  const found = number.startsWith("+") ? await search("number", number) : [];
  const owner = found.find(({ key, tenant }) => key === number && tenant !== name && tenant !== seller);
  if (!owner?.tenant) return {};
  const customer = (await search("tenant", owner.tenant)).find(({ key }) => key === owner.tenant);
  return { did: t("The customer {label} has this number already.", { label: customer?.label ?? owner.tenant }) };
}

/** `seller` is the customer's reseller, whose own DIDs can move to the customer. */
export async function conflictsOfStep(step: number, answers: Answers, seller?: string): Promise<FormErrors> {
  if (step === STEP.company) return companyConflicts(answers);
  return step === STEP.access ? didConflicts(answers, seller) : {};
}
