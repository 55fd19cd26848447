// A reseller's name, logo and colour, and its own host and mail sender.

import { type Schemas, api, reloadAtLiveNode, useGet, useSession, useTenant } from "../../api";
import { t } from "../../i18n";
import { Form, Loaded, Page, Section, TextField, useForm } from "../../kit";
import { useName } from "../../kit/names";
import { BrandFields, brandErrors, tidied } from "./BrandFields";
import { LogoField } from "./LogoField";
import { Preview } from "./Preview";

/** The API keeps an omitted value, and removes an empty one. */
const toBody = (brand: Schemas["Brand"], saved: Schemas["Brand"]) => ({
  ...tidied(brand),
  icon: brand.icon ?? (saved.icon && ""),
  url: brand.url?.trim().replace(/^(?!\w+:\/\/)(?=.)/, "https://") ?? (saved.url && ""),
  mail_from: brand.mail_from ?? (saved.mail_from && ""),
});

function BrandForm({ tenant, saved }: { tenant: string; saved: Schemas["Brand"] }) {
  const session = useSession();
  const form = useForm({
    initial: saved,
    draft: `brand/${tenant}`,
    validate: (brand) => brandErrors(brand),
    onSubmit: (brand) => api.put("/v1/tenants/{tenant}/brand", { path: { tenant }, body: toBody(brand, saved) }),
    success: t("Branding saved"),
    // The console reads its own brand with the session.
    onSuccess: () => session.role === "reseller" && void reloadAtLiveNode(session),
  });
  return (
    <Form form={form}>
      <Section>
        <BrandFields />
        <LogoField name="icon" medium="tab" />
      </Section>
      <Section
        title={t("Own addresses")}
        description={t("Only an operator can enter one outside the reseller's SIP domains.")}
      >
        <TextField
          name="url"
          type="url"
          label={t("Console URL")}
          description={t(
            "Its login page has the brand, and e-mails link to it. It needs DNS records and a certificate.",
          )}
          placeholder="https://my.example.com"
        />
        <TextField
          name="mail_from"
          type="email"
          label={t("Mail sender")}
          description={t(
            "The provider's mail relay must accept it, and the domain's SPF and DKIM must cover that relay.",
          )}
          placeholder="service@example.com"
        />
      </Section>
      <Section title={t("Preview")}>
        <Preview brand={tidied(form.values)} />
      </Section>
    </Form>
  );
}

export default function BrandPage() {
  const tenant = useTenant();
  const who = useName("tenant", tenant);
  const brand = useGet("/v1/tenants/{tenant}/brand", { path: { tenant } });
  const description = t("The users of {who} and of its customers see this brand in the console and in invitations.", {
    who,
  });
  return (
    <Page title={t("Branding")} description={description} width="narrow">
      <Loaded query={brand}>{(saved) => <BrandForm tenant={tenant} saved={saved} />}</Loaded>
    </Page>
  );
}
