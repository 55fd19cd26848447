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
    <Section title="Review">
      <DescriptionList
        items={[
          { label: "Customer name", value: answers.display_name },
          { label: "Short name", value: answers.name },
          { label: "SIP domain", value: answers.domain },
          { label: "Time zone", value: answers.timezone?.replaceAll("_", " ") },
          { label: "Rate deck", value: account?.rate_deck ?? "Calls are not charged" },
          !!account && { label: "Plans", value: account.plans?.map(planTitle).join(", ") },
          !!account && { label: "Opening credit", value: formatMoney(account.balance ?? 0, currency) },
          !!account && { label: "Credit limit", value: formatMoney(account.credit_limit ?? 0, currency) },
          !!account && { label: "Invoices", value: account.invoices ? `From ${account.invoices.issuer}` : "None" },
          !!answers.reseller && { label: "Reseller", value: tenantName(answers.reseller) },
          { label: "Country code", value: `+${rules?.country}` },
          { label: "Emergency numbers", value: rules && (rules.emergency?.join(", ") || "Those of the country") },
          {
            label: "Extensions",
            value: extensions.map(({ number, name = "" }) => `${number} ${name}`.trim()).join(", "),
          },
          { label: "Phone number", value: did && `${formatPhone(toE164(did, rules))}, rings ${answers.didTarget}` },
          { label: "Administrator", value: admin.email },
        ]}
      />
      <NoIssuerWarning customer={answers} />
      {!rules && <EmergencyWarning />}
    </Section>
  );
}
