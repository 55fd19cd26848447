// A reseller's name, logo and colour.

import { ColorInput } from "@mantine/core";
import { type Schemas, api, reloadAtLiveNode, useGet, useSession, useTenant } from "../../api";
import { Form, Loaded, Page, Section, TextField, useField, useForm } from "../../kit";
import { LogoField } from "./LogoField";
import { Preview, isColor } from "./Preview";

const SWATCHES = ["#0b7285", "#1864ab", "#5f3dc4", "#a61e4d", "#c92a2a", "#d9480f", "#2b8a3e", "#343a40"];

/** Completes `ffcc00` and `#fc0` to `#ffcc00`. */
const toColor = (typed: string) =>
  typed
    .trim()
    .replace(/^#?([\da-f]{6})$/i, "#$1")
    .replace(/^#?([\da-f])([\da-f])([\da-f])$/i, "#$1$1$2$2$3$3");
const tidied = (brand: Schemas["Brand"]) => ({ ...brand, color: brand.color && toColor(brand.color) });

function ColorField() {
  const { value, error, onChange } = useField<string>("color", { label: "Colour" });
  return (
    <ColorInput
      label="Colour"
      description="A light colour is darkened until white text on it is readable."
      placeholder="#0b7285"
      swatches={SWATCHES}
      swatchesPerRow={SWATCHES.length}
      withEyeDropper={false}
      fixOnBlur={false}
      error={error}
      value={value ?? ""}
      onBlur={() => value && toColor(value) !== value && onChange(toColor(value))}
      onChange={(color) => onChange(color || undefined)}
    />
  );
}

function BrandForm({ tenant, saved }: { tenant: string; saved: Schemas["Brand"] }) {
  const session = useSession();
  const form = useForm({
    initial: saved,
    draft: `brand/${tenant}`,
    validate: ({ name, color, logo }) => ({
      name: !name?.trim() && Boolean(color ?? logo) && "A brand with a colour or a logo needs a name.",
      color: !!color && !isColor(toColor(color)) && "Enter six hexadecimal digits, such as #0b7285.",
    }),
    onSubmit: (brand) => api.put("/v1/tenants/{tenant}/brand", { path: { tenant }, body: tidied(brand) }),
    success: "Branding saved",
    // The console reads its own brand with the session.
    onSuccess: () => session.role === "reseller" && void reloadAtLiveNode(session),
  });
  return (
    <Form form={form}>
      <Section>
        <TextField name="name" label="Brand name" placeholder="Example Telecom" />
        <ColorField />
        <LogoField />
      </Section>
      <Section title="Preview">
        <Preview brand={tidied(form.values)} />
      </Section>
    </Form>
  );
}

export default function BrandPage() {
  const tenant = useTenant();
  const brand = useGet("/v1/tenants/{tenant}/brand", { path: { tenant } });
  const description = `The users of ${tenant} and of its customers see this brand in the console and in invitations.`;
  return (
    <Page title="Branding" description={description} width="narrow">
      <Loaded query={brand}>{(saved) => <BrandForm tenant={tenant} saved={saved} />}</Loaded>
    </Page>
  );
}
