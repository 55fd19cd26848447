// A reseller's name, logo and colour.

import { type Schemas, api, reloadAtLiveNode, useGet, useSession, useTenant } from "../../api";
import { Form, Loaded, Page, Section, useForm } from "../../kit";
import { useName } from "../../kit/names";
import { BrandFields, brandErrors, tidied } from "./BrandFields";
import { Preview } from "./Preview";

function BrandForm({ tenant, saved }: { tenant: string; saved: Schemas["Brand"] }) {
  const session = useSession();
  const form = useForm({
    initial: saved,
    draft: `brand/${tenant}`,
    validate: (brand) => brandErrors(brand),
    onSubmit: (brand) => api.put("/v1/tenants/{tenant}/brand", { path: { tenant }, body: tidied(brand) }),
    success: "Branding saved",
    // The console reads its own brand with the session.
    onSuccess: () => session.role === "reseller" && void reloadAtLiveNode(session),
  });
  return (
    <Form form={form}>
      <Section>
        <BrandFields />
      </Section>
      <Section title="Preview">
        <Preview brand={tidied(form.values)} />
      </Section>
    </Form>
  );
}

export default function BrandPage() {
  const tenant = useTenant();
  const who = useName("tenant", tenant);
  const brand = useGet("/v1/tenants/{tenant}/brand", { path: { tenant } });
  const description = `The users of ${who} and of its customers see this brand in the console and in invitations.`;
  return (
    <Page title="Branding" description={description} width="narrow">
      <Loaded query={brand}>{(saved) => <BrandForm tenant={tenant} saved={saved} />}</Loaded>
    </Page>
  );
}
