import { api, useGet } from "../../api";
import { DEFAULT_CLASSES, amountError, amountErrors, nameError } from "../../customers/account";
import { BrandFields, brandErrors, tidied } from "../../customers/brand/BrandFields";
import { dialRuleErrors } from "../../customers/fields/DialRuleFields";
import { invoiceErrors } from "../../customers/fields/InvoiceFields";
import { FraudSection, LimitsSection, fraudErrors } from "../../customers/settings/sections";
import { useBlankAccount } from "../../customers/wizard/invoicing";
import { Form, type FormErrors, Loaded, Page, Section, useForm, useNavigate, useParam } from "../../kit";
import { CountrySection, OfferSection, PageSection, ProbationSection, type SignupPage } from "./sections";

const PATH = "/v1/signup-pages/{key}";
const LIST = { label: "Sign-up pages", href: "/signup-pages" };

function errorsOf(page: SignupPage): FormErrors {
  const { dial_rules: rules, account } = page;
  const ruleErrors = dialRuleErrors(rules);
  return {
    ...ruleErrors,
    "dial_rules.emergency": rules?.emergency?.length
      ? ruleErrors["dial_rules.emergency"]
      : "Enter the country's emergency numbers.",
    ...amountErrors(page, "first_credit", "probation.daily_spend", "account.credit_limit"),
    "account.warn_below": amountError(account?.warn_below, { signed: true }),
    ...fraudErrors(page),
    ...invoiceErrors(account?.invoices),
    ...brandErrors(page.brand ?? {}, "brand."),
  };
}

function Editor({ saved }: { saved?: SignupPage }) {
  const navigate = useNavigate();
  const account = { rate_deck: "", allow: DEFAULT_CLASSES, ...useBlankAccount() };
  const probation = { days: 30, daily_spend: "5.00", numbers: 5 };
  const form = useForm<SignupPage>({
    initial: saved ?? { account, probation, daily_limit: 100, first_credit: "10.00" },
    draft: `signup-page/${saved?.name ?? ""}`,
    validate: (page) => ({ name: !saved && nameError(page.name), ...errorsOf(page) }),
    onSubmit: (page) => {
      const body = { ...page, brand: page.brand?.name ? tidied(page.brand) : undefined };
      return (saved ? api.put : api.create)(PATH, { path: { key: page.name ?? "" }, body });
    },
    success: "Sign-up page saved",
    onSuccess: () => navigate(LIST.href),
  });
  const { currency } = form.values;
  return (
    <Form form={form} submitLabel={saved ? "Save" : "Open sign-up"} onCancel={() => navigate(LIST.href)}>
      <PageSection isNew={!saved} />
      <CountrySection form={form} />
      <OfferSection page={form.values} />
      <ProbationSection currency={currency} />
      <Section title="Brand" description="Without a brand of its own, the page has that of its reseller.">
        <BrandFields prefix="brand." />
      </Section>
      <FraudSection currency={currency} />
      <LimitsSection />
    </Form>
  );
}

export default function SignupPageForm() {
  const key = useParam("name");
  const page = useGet(PATH, { path: { key }, enabled: key !== "" });
  return (
    <Page
      history={{ kind: "sign_up_page", key }}
      title={key ? `Sign-up page ${key}` : "Add sign-up page"}
      description="The page is public as soon as you save it. Changes to the account settings apply to later sign-ups."
      breadcrumbs={[LIST]}
      width="narrow"
    >
      {key ? <Loaded query={page}>{(saved) => <Editor saved={saved} />}</Loaded> : <Editor />}
    </Page>
  );
}
