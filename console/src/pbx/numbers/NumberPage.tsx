import { Text } from "@mantine/core";
import { type Schemas, api, useGet, useMay, useSession, useTenant } from "../../api";
import { Form, Loaded, Page, Section, formatPhone, tenantPath, useForm, useParam } from "../../kit";
import { DeleteButton } from "../DeleteButton";
import { isDid } from "../routing/destination";
import { NUMBER } from "../routing/numbers";
import { BoundDestination, DestinationLink } from "./fields";

function NumberForm({ saved }: { saved: Schemas["Number"] }) {
  const path = { tenant: useTenant(), key: saved.number ?? "" };
  const form = useForm({
    initial: saved,
    draft: `numbers/${path.tenant}/${path.key}`,
    onSubmit: (body) => api.put(NUMBER, { path, body }),
    success: "Number saved",
  });
  return (
    <Form form={form} readOnly={!useMay()(`PUT ${NUMBER}`)}>
      <Section title="Routing">
        <BoundDestination />
        <Text size="sm" c="dimmed">
          Calls now go to <DestinationLink to={saved.to} />.
        </Text>
      </Section>
    </Form>
  );
}

export default function NumberPage() {
  const [tenant, key] = [useTenant(), useParam("number")];
  const path = { tenant, key };
  const query = useGet(NUMBER, { path });
  const { role } = useSession();
  const mayDelete = useMay()(`DELETE ${NUMBER}`) && (!isDid(key) || role === "operator");
  return (
    <Page
      width="narrow"
      title={formatPhone(key)}
      description={
        isDid(key)
          ? "A DID, which callers reach from the public network."
          : "An internal number, which only your extensions can dial."
      }
      breadcrumbs={[{ label: "Numbers", href: tenantPath(tenant, "numbers") }]}
      actions={
        mayDelete &&
        query.data && (
          <DeleteButton
            what={`number ${key}`}
            message="Calls to this number will fail."
            page="numbers"
            remove={() => api.delete(NUMBER, { path })}
          />
        )
      }
    >
      <Loaded query={query}>{(saved) => <NumberForm saved={saved} />}</Loaded>
    </Page>
  );
}
