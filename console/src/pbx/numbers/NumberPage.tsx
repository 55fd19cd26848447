import { Suspense, lazy } from "react";
import { type Schemas, api, apiUrl, useGet, useMay, useSession, useTenant } from "../../api";
import { AddressSection } from "../../emergency/NumberSection";
import { t } from "../../i18n";
import { ConfirmButton, DescriptionList, Form, Loaded, Page, Section, SelectField, formatAmount } from "../../kit";
import { EffectPreview } from "../../kit/form/EffectSlot";
import { formatPhone, tenantPath, useForm, useNavigate, useParam } from "../../kit";
import { Loading } from "../../kit";
import { May } from "../../kit/rights";
import { productsOf, useCatalog, useSubscriptions } from "../../shop/catalog";
import { NumberSms } from "../../sms/NumberSms";
import { CallLabelSection, labelBody } from "../CallLabelSection";
import { DeleteButton } from "../DeleteButton";
import { explainInUse } from "../refusal";
import { isDid } from "../routing/destination";
import { NUMBER } from "../routing/numbers";
import { BoundDestination } from "./fields";
import { MissedCallsSection, noticeErrors, noticesBody } from "./MissedCallsSection";

const CallRoute = lazy(() => import("./route/CallRoute"));

function useSubscription(number?: string) {
  const { items, currency } = useSubscriptions().data ?? {};
  return { subscription: items?.find((one) => one.number === number), currency };
}

function Price({ saved: { number, product } }: { saved: Schemas["Number"] }) {
  const { subscription, currency } = useSubscription(number);
  const products = productsOf(useCatalog().data, "number").map(({ name, title }) => ({ value: name, label: title }));
  const isHidden = product && !products.some(({ value }) => value === product);
  const options = isHidden ? [...products, { value: product, label: subscription?.title ?? product }] : products;
  const { role, limitedTo } = useSession();
  const mayChange = role === "operator" && !limitedTo && options.length > 0;
  if (!subscription && !mayChange) return null;
  return (
    <Section title={t("Price")}>
      {mayChange && (
        <SelectField
          name="product"
          label={t("Product")}
          placeholder={t("Free of charge")}
          options={options}
          clearable
        />
      )}
      {subscription && (
        <DescriptionList
          items={[
            !mayChange && { label: t("Product"), value: subscription.title },
            { label: t("Monthly fee"), value: formatAmount(subscription.monthly, currency) },
          ]}
        />
      )}
    </Section>
  );
}

function NumberForm({ saved }: { saved: Schemas["Number"] }) {
  const path = { tenant: useTenant(), key: saved.number ?? "" };
  const form = useForm({
    initial: { ...saved, hasAddress: Boolean(saved.emergency_address?.street), hasSms: Boolean(saved.sms) },
    draft: `numbers/${path.tenant}/${path.key}`,
    validate: ({ missed_calls, hasSms }) => noticeErrors(missed_calls, hasSms),
    onSubmit: ({ hasAddress, emergency_address, product, hasSms, sms, ...rest }) => {
      // The API keeps an omitted address or product, and removes an empty one.
      const body = {
        ...rest,
        ...labelBody(rest, saved),
        emergency_address: hasAddress ? emergency_address : saved.emergency_address && {},
        product: product ?? (saved.product && ""),
        missed_calls: noticesBody(rest.missed_calls, hasSms),
        sms: hasSms ? { extensions: sms?.extensions ?? [] } : saved.sms && { enabled: false },
      };
      return api.put(NUMBER, { path, body });
    },
    effect: ({ to }) => ({ url: apiUrl(NUMBER, { path }), body: { ...saved, to } }),
    success: t("Number saved"),
  });
  return (
    <Form form={form} readOnly={!useMay()(`PUT ${NUMBER}`)}>
      <Section title={t("Routing")}>
        <BoundDestination />
      </Section>
      <CallLabelSection />
      {isDid(saved.number) && (
        <>
          <AddressSection saved={saved} />
          <NumberSms isOn={form.values.hasSms} />
          <MissedCallsSection hasSms={form.values.hasSms} />
          <Price saved={saved} />
        </>
      )}
    </Form>
  );
}

function Removal({ saved: { number = "", product } }: { saved: Schemas["Number"] }) {
  const [tenant, navigate, { role }] = [useTenant(), useNavigate(), useSession()];
  const { subscription } = useSubscription(number);
  const remove = () => api.delete(NUMBER, { path: { tenant, key: number } });
  const write = { url: apiUrl(NUMBER, { path: { tenant, key: number } }) };
  if (product && subscription?.can_cancel !== false) {
    return (
      <ConfirmButton
        title={t("Release {number}?", { number: formatPhone(number) })}
        message={
          <EffectPreview write={write}>
            {t("Calls to this number fail from now on, and its monthly fee ends. You may not get the number back.")}
          </EffectPreview>
        }
        success={t("Number released")}
        onConfirm={() => remove().then(() => navigate(tenantPath(tenant, "numbers")), explainInUse)}
      >
        {t("Release number")}
      </ConfirmButton>
    );
  }
  if (isDid(number) && role !== "operator") return null;
  return (
    <DeleteButton
      what={t("number {number}", { number: formatPhone(number) })}
      message={<EffectPreview write={write}>{t("Calls to this number will fail.")}</EffectPreview>}
      page="numbers"
      remove={remove}
    />
  );
}

export default function NumberPage() {
  const [tenant, key] = [useTenant(), useParam("number")];
  const query = useGet(NUMBER, { path: { tenant, key } });
  const mayDelete = useMay()(`DELETE ${NUMBER}`);
  return (
    <Page
      width="narrow"
      history={{ kind: "number", key }}
      title={formatPhone(key)}
      description={
        isDid(key)
          ? t("A phone number, which callers reach from the public network.")
          : t("An internal number, which only your extensions can dial.")
      }
      breadcrumbs={[{ label: t("Numbers"), href: tenantPath(tenant, "numbers") }]}
      actions={mayDelete && query.data && <Removal saved={query.data} />}
    >
      <May to="GET /v1/tenants/{tenant}/explain">
        <Suspense fallback={<Loading />}>{query.data && <CallRoute number={key} />}</Suspense>
      </May>
      <Loaded query={query}>{(saved) => <NumberForm saved={saved} />}</Loaded>
    </Page>
  );
}
