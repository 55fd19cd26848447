import { Group, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { api, useTenant } from "../api";
import { useManages } from "../customers/account";
import { rich, t } from "../i18n";
import { FieldRow, Form, Loaded, Page, PickerField, Section, StatusBadge, TextLink } from "../kit";
import { formatPhone, tenantPath, useForm } from "../kit";
import { DidField } from "./fields";
import { Locations } from "./Locations";
import { EmergencyNotices } from "./Notices";
import { EMERGENCY, type Emergency, useEmergency } from "./queries";
import { RecentCalls } from "./RecentCalls";

function Numbers({ numbers }: Pick<Emergency, "numbers">) {
  const tenant = useTenant();
  const link = (text: ReactNode) => <TextLink href={tenantPath(tenant, "settings")}>{text}</TextLink>;
  const source = useManages(tenant)
    ? rich("They come from the <link>dial rules</link>.", { link })
    : rich("Your provider sets them in the <link>dial rules</link>.", { link });
  const tester = `${tenantPath(tenant, "route-tester")}?to=${numbers[0]}`;
  const actions = numbers.length > 0 && (
    <Text size="sm">
      <TextLink href={tester}>{t("Test the route without calling")}</TextLink>
    </Text>
  );
  return (
    <Section title={t("Emergency numbers")} description={source} actions={actions}>
      <Group gap="xs">
        {numbers.map((number) => (
          <StatusBadge key={number} tone="info">
            {number}
          </StatusBadge>
        ))}
        {numbers.length === 0 && <StatusBadge tone="bad">{t("None")}</StatusBadge>}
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
    success: t("Defaults saved"),
  });
  const oldest = !main_number && presented_number ? `, ${formatPhone(presented_number)}` : "";
  return (
    <Section title={t("Defaults")}>
      <Form needs={`PUT ${EMERGENCY}`} form={form}>
        <FieldRow>
          <DidField
            name="main_number"
            label={t("Main number")}
            description={t(
              "The caller ID of extensions that have neither a caller ID nor a phone number of their own.",
            )}
            placeholder={
              presented_number ? t("The oldest phone number{oldest}", { oldest }) : t("There is no phone number")
            }
          />
          <PickerField
            name="default_location"
            kind="location"
            label={t("Default location")}
            description={t("For emergency calls from phones that have no other location.")}
            placeholder={t("None")}
          />
        </FieldRow>
      </Form>
    </Section>
  );
}

export default function EmergencyPage() {
  return (
    <Page
      title={t("Emergency calls")}
      description={t("The number and address that a call to the emergency service presents.")}
    >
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
