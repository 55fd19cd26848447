import { t } from "../../i18n";
import { DescriptionList, Section, formatMoney, formatPhone, toE164 } from "../../kit";
import { tenantName } from "../../kit/names";
import { usePlanTitle } from "../account";
import { EmergencyWarning } from "../fields/DialRuleFields";
import { NoIssuerWarning } from "./invoicing";
import type { Answers } from "./values";

export function Review({ answers }: { answers: Answers }) {
  const { account, currency, dial_rules: rules, extensions, did, admin } = answers;
  const planTitle = usePlanTitle();
  return (
    <Section title={t("Review")}>
      <DescriptionList
        items={[
          { label: t("Customer name"), value: answers.display_name },
          { label: t("Short name"), value: answers.name },
          { label: t("SIP domain"), value: answers.domain },
          { label: t("Time zone"), value: answers.timezone?.replaceAll("_", " ") },
          { label: t("Rate deck"), value: account?.rate_deck ?? t("Calls are not charged") },
          !!account && { label: t("Plans"), value: account.plans?.map(planTitle).join(", ") },
          !!account && { label: t("Opening credit"), value: formatMoney(account.balance ?? 0, currency) },
          !!account && { label: t("Credit limit"), value: formatMoney(account.credit_limit ?? 0, currency) },
          !!account && {
            label: t("Invoices"),
            value: account.invoices ? t("From {issuer}", { issuer: account.invoices.issuer }) : t("None"),
          },
          !!answers.reseller && { label: t("Reseller"), value: tenantName(answers.reseller) },
          { label: t("Country code"), value: `+${rules?.country}` },
          { label: t("Emergency numbers"), value: rules && (rules.emergency?.join(", ") || t("Those of the country")) },
          {
            label: t("Extensions"),
            value: extensions.map(({ number, name = "" }) => `${number} ${name}`.trim()).join(", "),
          },
          {
            label: t("Phone number"),
            value:
              did &&
              t("{did}, rings {didTarget}", { did: formatPhone(toE164(did, rules)), didTarget: answers.didTarget }),
          },
          { label: t("Administrator"), value: admin.email },
        ]}
      />
      <NoIssuerWarning customer={answers} />
      {!rules && <EmergencyWarning />}
    </Section>
  );
}
