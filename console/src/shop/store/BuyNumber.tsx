import { Button, Group, Text } from "@mantine/core";
import { Hash } from "lucide-react";
import { useState } from "react";
import { ApiError, type Schemas, apiUrl, errorText, request, useGet, useSession, useTenant } from "../../api";
import { rich, t } from "../../i18n";
import { EmptyState, ErrorAlert, Form, Loaded, Page, Section, TextField, TextLink } from "../../kit";
import { formatPhone, tenantPath, useForm, useNavigate, useUrlState } from "../../kit";
import { BoundDestination } from "../../pbx/numbers/fields";
import { PayDialog } from "../billing/PayDialog";
import { PaymentResult } from "../billing/PaymentResult";
import { type Catalog, productsOf, useCatalog } from "../catalog";
import { EMERGENCY_HELP, EmergencyFields } from "../EmergencyFields";
import { FileField } from "../ports/FileField";
import { answerKey } from "../ports/portForm";
import { Quote } from "../Quote";
import { advanceText } from "../terms";
import { NumberSearch, type Offer } from "./NumberSearch";
import { OrderBlocker } from "./OrderBlocker";
import { placeOrder } from "./placeOrder";

type Requirement = Schemas["Requirement"];

interface Values {
  offer?: Offer;
  to?: Schemas["NumberTarget"];
  hasAddress?: boolean;
  emergency_address?: Schemas["PostalAddress"];
  answers?: Record<string, string>;
  files?: Record<string, File | undefined>;
}

const isAddress = ({ kind }: Requirement) => kind === "address";

/** Uploads the files, whose IDs become the answers. The supplier keeps a file only if the order follows soon. */
async function withDocuments(tenant: string, values: Values, requirements: Requirement[]): Promise<Values> {
  const answers = { ...values.answers };
  const query = { number: values.offer?.number };
  const url = apiUrl("/v1/tenants/{tenant}/number-documents", { path: { tenant }, query });
  for (const key of requirements.filter((one) => one.takes_file).map(answerKey)) {
    try {
      answers[key] = (await request<Schemas["NumberDocumentView"]>("POST", url, values.files?.[key])).id;
    } catch (error) {
      const isAboutFile = error instanceof ApiError && [413, 422].includes(error.status);
      throw isAboutFile ? new ApiError(422, errorText(error, t("The file")), `files.${key}`) : error;
    }
  }
  return { ...values, answers };
}

function toItem({ offer, to, hasAddress, emergency_address, answers }: Values, requirements: Requirement[]) {
  const questions = requirements.filter((one) => !isAddress(one));
  return {
    number: offer?.number,
    product: offer?.product,
    to,
    emergency_address: hasAddress || requirements.some(isAddress) ? emergency_address : undefined,
    requirements: Object.fromEntries(questions.map((one) => [one.id, answers?.[answerKey(one)] ?? ""])),
  };
}

function Questions({ requirements }: { requirements: Requirement[] }) {
  const questions = requirements.filter((one) => !isAddress(one));
  if (questions.length === 0) return null;
  const help = ({ kind, description, takes_file }: Requirement) =>
    kind === "document" && !takes_file
      ? t("{description} Send the document to your provider, and enter its reference.", { description })
      : description;
  return (
    <Section
      title={t("Regulatory information")}
      description={t("The number's regulator requires it before the activation.")}
    >
      {questions.map((one) => {
        const props = { label: one.name, description: help(one), required: true };
        return one.takes_file ? (
          <FileField key={one.id} name={`files.${answerKey(one)}`} {...props} />
        ) : (
          <TextField key={one.id} name={`answers.${answerKey(one)}`} {...props} />
        );
      })}
    </Section>
  );
}

function BuyForm() {
  const [tenant, navigate] = [useTenant(), useNavigate()];
  const [topUp, setTopUp] = useState<number>();
  const [search] = useUrlState("search");
  const billed = useGet("/v1/tenants/{tenant}/billing-details", { path: { tenant }, live: false }).data?.postal_address;
  const form = useForm<Values, Schemas["OrderView"]>({
    initial: { hasAddress: Boolean(billed), emergency_address: billed ?? undefined },
    // During a top-up the stored draft stays, and the leave guard lets the browser go to the payment page.
    draft: topUp === undefined ? `numbers/${tenant}/buy` : undefined,
    validate: ({ offer }) => ({ offer: !offer && t("Choose a number.") }),
    onSubmit: (values) => order(values),
    onSuccess: ({ id }) => navigate(tenantPath(tenant, "orders", id)),
  });
  const { offer, to } = form.values;
  const asked = useGet("/v1/tenants/{tenant}/number-requirements", {
    path: { tenant },
    query: { number: offer?.number ?? "" },
    enabled: offer?.in_stock === false,
    live: false,
  });
  const requirements = asked.data?.items ?? [];
  const product = useCatalog().data?.products.find(({ name }) => name === offer?.product);
  const terms = [offer?.title, advanceText(product?.months_in_advance)].filter(Boolean).join(" · ");

  async function order(values: Values): Promise<Schemas["OrderView"]> {
    try {
      return await placeOrder(tenant, toItem(await withDocuments(tenant, values, requirements), requirements));
    } catch (error) {
      if (!(error instanceof ApiError && error.paramsOf("number_taken"))) throw error;
      form.set("offer", undefined);
      const why = t("{number} has just been taken. Nothing was charged. Choose another number.", {
        number: formatPhone(offer?.number),
      });
      throw new ApiError(409, why, "offer");
    }
  }

  return (
    <>
      <Form form={form} submitLabel={false}>
        <Section title={t("Number")}>
          <NumberSearch />
        </Section>
        {offer && (
          <>
            <Section title={t("Routing")} description={t("You can change the destination at any time.")}>
              <BoundDestination />
            </Section>
            <Section title={t("Emergency address")} description={EMERGENCY_HELP}>
              <EmergencyFields required={requirements.some(isAddress)} />
            </Section>
            <ErrorAlert error={asked.error} title={t("The number's requirements are unknown")} retry={asked.refetch} />
            <Questions requirements={requirements} />
            <Section title={t("Your order: {number}", { number: formatPhone(offer.number) })} description={terms}>
              {to && <Quote change={{ items: [{ number: offer.number, to }] }} onTopUp={setTopUp} />}
              <Group justify="space-between">
                <Text size="sm">
                  {offer.in_stock
                    ? t("The number works as soon as you buy it.")
                    : t("The number needs an activation. If that fails, the order costs nothing.")}
                </Text>
                <Button type="submit" loading={form.isSubmitting} disabled={asked.isLoading}>
                  {t("Buy number")}
                </Button>
              </Group>
            </Section>
          </>
        )}
      </Form>
      {topUp !== undefined && (
        <PayDialog
          tenant={tenant}
          atLeast={topUp}
          returnTo={`${location.pathname}?${new URLSearchParams({ search })}`}
          onClose={() => setTopUp(undefined)}
        />
      )}
    </>
  );
}

function Content({ catalog }: { catalog: Catalog }) {
  const isOperator = useSession().role === "operator";
  if (!catalog.can_order) return <OrderBlocker catalog={catalog} />;
  if (productsOf(catalog, "number").length > 0) return <BuyForm />;
  const advice = isOperator ? (
    <TextLink href="/products">{t("Add a number product in {currency}", { currency: catalog.currency })}</TextLink>
  ) : (
    t("Ask your provider for a new number.")
  );
  return (
    <Section>
      <EmptyState icon={Hash} title={t("No numbers are on sale")} description={advice} />
    </Section>
  );
}

export default function BuyNumber() {
  const [tenant, catalog] = [useTenant(), useCatalog()];
  return (
    <Page
      width="narrow"
      title={t("Buy a number")}
      description={rich("To keep a number that you have with another carrier, <link>port it</link>.", {
        link: (text) => <TextLink href={tenantPath(tenant, "port-orders", "new")}>{text}</TextLink>,
      })}
      breadcrumbs={[{ label: t("Numbers"), href: tenantPath(tenant, "numbers") }]}
    >
      <PaymentResult />
      <Loaded query={catalog}>{(data) => <Content catalog={data} />}</Loaded>
    </Page>
  );
}
