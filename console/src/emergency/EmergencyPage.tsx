import { Group, Text } from "@mantine/core";
import { api, useTenant } from "../api";
import { useManages } from "../customers/account";
import { FieldRow, Form, Loaded, Page, PickerField, Section, StatusBadge, TextLink } from "../kit";
import { formatPhone, tenantPath, useForm } from "../kit";
import { DidField } from "./fields";
import { Locations } from "./Locations";
import { EmergencyNotices } from "./Notices";
import { EMERGENCY, type Emergency, useEmergency } from "./queries";
import { RecentCalls } from "./RecentCalls";

function Numbers({ numbers }: Pick<Emergency, "numbers">) {
  const tenant = useTenant();
  const rules = <TextLink href={tenantPath(tenant, "settings")}>dial rules</TextLink>;
  const tester = `${tenantPath(tenant, "route-tester")}?to=${numbers[0]}`;
  const actions = numbers.length > 0 && (
    <Text size="sm">
      <TextLink href={tester}>Test the route without calling</TextLink>
    </Text>
  );
  const source = useManages(tenant) ? <>They come from the {rules}.</> : <>Your provider sets them in the {rules}.</>;
  return (
    <Section title="Emergency numbers" description={source} actions={actions}>
      <Group gap="xs">
        {numbers.map((number) => (
          <StatusBadge key={number} tone="info">
            {number}
          </StatusBadge>
        ))}
        {numbers.length === 0 && <StatusBadge tone="bad">None</StatusBadge>}
      </Group>
    </Section>
  );
}

function Defaults({ view: { main_number, default_location, presented_number } }: { view: Emergency }) {
  const tenant = useTenant();
  const form = useForm({
    initial: { main_number: main_number ?? undefined, default_location: default_location ?? undefined },
    draft: `emergency/${tenant}`,
    // The API keeps an omitted field, and removes an empty one.
    onSubmit: ({ main_number = "", default_location = "" }) =>
      api.put(EMERGENCY, { path: { tenant }, body: { main_number, default_location } }),
    success: "Defaults saved",
  });
  const oldest = !main_number && presented_number ? `, ${formatPhone(presented_number)}` : "";
  return (
    <Section title="Defaults">
      <Form form={form}>
        <FieldRow>
          <DidField
            name="main_number"
            label="Main number"
            description="The caller ID of extensions that have neither a caller ID nor a DID of their own."
            placeholder={presented_number ? `The oldest DID${oldest}` : "There is no DID"}
          />
          <PickerField
            name="default_location"
            kind="location"
            label="Default location"
            description="For emergency calls from phones that have no other location."
            placeholder="None"
          />
        </FieldRow>
      </Form>
    </Section>
  );
}

export default function EmergencyPage() {
  return (
    <Page title="Emergency calls" description="The number and address that a call to the emergency service presents.">
      <Loaded query={useEmergency()}>
        {(view) => (
          <>
            <EmergencyNotices view={view} />
            <RecentCalls calls={view.calls} />
            <Numbers numbers={view.numbers} />
            <Locations />
            <Defaults view={view} />
          </>
        )}
      </Loaded>
    </Page>
  );
}
