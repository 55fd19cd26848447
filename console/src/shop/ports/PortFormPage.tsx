import { Text } from "@mantine/core";
import { useState } from "react";
import { ApiError, api, errorText, useGet, useSession, useTenant } from "../../api";
import type { Customer } from "../../customers/account";
import { t } from "../../i18n";
import { Form, Loaded, Page, Section, SwitchField, tenantPath, toast } from "../../kit";
import { useForm, useNavigate, useParam, useUrlState } from "../../kit";
import { PayDialog } from "../billing/PayDialog";
import { PaymentResult } from "../billing/PaymentResult";
import { sellsNumbers, useCatalog } from "../catalog";
import { Quote } from "../Quote";
import { OrderBlocker } from "../store/OrderBlocker";
import { Objections } from "./Progress";
import { PORT, type Port, type Values, numbersError, parseNumbers, submit, toBody, toValues, upload } from "./portForm";
import { CarrierSection, DocumentsSection, HolderSection, NumbersSection, RequirementsSection } from "./sections";

async function uploadAll(path: { tenant: string; id: string }, values: Values) {
  for (const kind of ["loa", "bill"] as const) {
    const file = values[kind];
    if (!file) continue;
    await upload(path, kind, file).catch((error: unknown) => {
      throw new ApiError(422, errorText(error, t("The file")), kind);
    });
  }
  for (const [key, file] of Object.entries(values.files ?? {})) {
    if (!file) continue;
    await upload(path, "other", file).catch((error: unknown) => {
      throw new ApiError(422, errorText(error, t("The file")), `files.${key}`);
    });
  }
}

function PortForm({ customer, port, isIn }: { customer: Customer; port?: Port; isIn: boolean }) {
  const [tenant, navigate, catalog] = [useTenant(), useNavigate(), useCatalog().data];
  // A second attempt after a refused upload or submission continues with the draft that the first one created.
  const [savedId, setSavedId] = useState(port?.id);
  const [topUp, setTopUp] = useState<number>();
  const draft = `port-orders/${tenant}/${port?.id ?? (isIn ? "in" : "out")}`;
  const rules = customer.dial_rules;
  const isFixed = port !== undefined && port.state !== "draft";
  // Only a saved port order has a quote, so its own page shows the price and submits it.
  const isQuotedFirst = isIn && !isFixed && sellsNumbers(catalog);
  const save = async (values: Values) => {
    const body = toBody(values, rules, isIn ? "in" : "out", port?.requirements);
    const { id } = await (savedId
      ? api.put(PORT, { path: { tenant, id: savedId }, body })
      : api.post("/v1/tenants/{tenant}/port-orders", { path: { tenant }, body }));
    setSavedId(id);
    await uploadAll({ tenant, id }, values);
    if (!values.isDraft && !isQuotedFirst) await submit({ tenant, id });
    return id;
  };
  const form = useForm<Values, string>({
    initial: port ? toValues(port, customer.timezone) : {},
    // During a top-up the leave guard lets the browser go to the payment page.
    draft: topUp === undefined ? draft : undefined,
    validate: (values) => ({ numbers: numbersError(parseNumbers(values.numbers, rules)) }),
    onSubmit: save,
    onSuccess: (id, { isDraft }) => {
      toast.success(isDraft || isQuotedFirst ? t("Port order saved") : t("Port order submitted"));
      navigate(tenantPath(tenant, "port-orders", id));
    },
  });
  const { values } = form;
  const numbers = parseNumbers(values.numbers, rules);
  const firstLabel = isQuotedFirst ? t("Continue to the price") : t("Submit port order");
  const submitLabel = values.isDraft ? t("Save") : isFixed ? t("Submit again") : firstLabel;
  const back = () => navigate(tenantPath(tenant, "port-orders", ...(port ? [port.id] : [])));
  return (
    <>
      <Form form={form} submitLabel={submitLabel} onCancel={back}>
        {catalog && isIn && <OrderBlocker catalog={catalog} />}
        {port && <Objections port={port} />}
        {port && <RequirementsSection port={port} />}
        <NumbersSection {...{ values, numbers, isIn, isFixed }} />
        <CarrierSection isIn={isIn} hasPin={port?.has_pin} keepsNumbers={values.holder?.remaining_numbers === "keep"} />
        {isIn && (
          <>
            <HolderSection />
            <DocumentsSection {...{ port, values, numbers }} />
            <Section title={t("5. Submission")}>
              <Text size="sm">{t("Nothing is charged until a number has moved.")}</Text>
              {isFixed && <Quote change={{ port: port.id }} onTopUp={setTopUp} />}
              <SwitchField
                name="isDraft"
                label={t("Submit later")}
                description={t("You can add the documents in the meantime.")}
              />
            </Section>
          </>
        )}
      </Form>
      {topUp !== undefined && savedId && (
        <PayDialog
          tenant={tenant}
          atLeast={topUp}
          returnTo={tenantPath(tenant, "port-orders", savedId, "edit")}
          onClose={() => setTopUp(undefined)}
        />
      )}
    </>
  );
}

export default function PortFormPage() {
  const [tenant, id, { role }] = [useTenant(), useParam("id"), useSession()];
  const [direction] = useUrlState("direction");
  const customer = useGet("/v1/tenants/{tenant}", { path: { tenant } });
  const port = useGet(PORT, { path: { tenant, id }, enabled: id !== "" });
  const isIn = id ? port.data?.direction !== "out" : !(direction === "out" && role === "operator");
  const newTitle = isIn ? t("Port your numbers") : t("Port numbers out");
  const list = { label: t("Port orders"), href: tenantPath(tenant, "port-orders") };
  const form = (saved?: Port) => (
    <Loaded query={customer}>{(data) => <PortForm customer={data} port={saved} isIn={isIn} />}</Loaded>
  );
  return (
    <Page
      width="narrow"
      title={id ? t("Edit port order {id}", { id: port.data?.reference ?? "" }) : newTitle}
      description={
        isIn ? t("Move numbers here from another carrier.") : t("Record that another carrier takes over numbers.")
      }
      breadcrumbs={[list]}
    >
      <PaymentResult />
      {id ? <Loaded query={port}>{form}</Loaded> : form()}
    </Page>
  );
}
