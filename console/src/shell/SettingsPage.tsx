import { SimpleGrid, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { useScope } from "../calls/scope";
import { language, rich, t } from "../i18n";
import { Page, Section, TextLink, tenantPath } from "../kit";
import { settingsPage, useMenu } from "./menu";
import { groupByTask } from "./purposes";
import { NavLink } from "./Sidebar";

/** The pages that are not in the sidebar, grouped by task. */
export default function SettingsPage(): ReactNode {
  const tenant = useScope();
  const { settings, unpaid } = useMenu(tenant);
  return (
    <Page title={settingsPage(tenant).label} description={t("Settings, reports and tools that you need less often.")}>
      {groupByTask(settings, tenant).map(({ title, entries }) => (
        <Section key={title} title={title}>
          <SimpleGrid cols={{ base: 1, sm: 2, lg: 3 }} spacing="xs" verticalSpacing={4} mx={-10}>
            {entries.map((entry) => (
              <div key={entry.href} className="setting">
                <NavLink entry={entry} isActive={false} />
                <Text size="sm" c="dimmed">
                  {entry.purpose}
                </Text>
              </div>
            ))}
          </SimpleGrid>
        </Section>
      ))}
      {tenant && unpaid.length > 0 && (
        <Text size="sm" c="dimmed">
          {rich("Not in your plan: {features}. See the <link>shop</link>.", {
            features: new Intl.ListFormat(language).format(unpaid.map(({ label }) => label)),
            link: (text) => <TextLink href={tenantPath(tenant, "shop")}>{text}</TextLink>,
          })}
        </Text>
      )}
    </Page>
  );
}
