import { SimpleGrid, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { useSession } from "../api";
import { useScope } from "../calls/scope";
import { language, rich, t } from "../i18n";
import { Page, Section, TextLink, tenantPath } from "../kit";
import { settingsPage, useMenu } from "./menu";
import { navGroups } from "./registry";
import { NavLink } from "./Sidebar";

/** The pages that are not in the sidebar. */
export default function SettingsPage(): ReactNode {
  const [session, tenant] = [useSession(), useScope()];
  const { settings, unpaid } = useMenu(tenant);
  return (
    <Page title={settingsPage(tenant).label} description={t("Settings, reports and tools that you need less often.")}>
      <SimpleGrid cols={{ base: 1, sm: 2, lg: 3 }}>
        {navGroups(session, tenant, settings).map(({ group, label, entries }) => (
          <Section key={group} title={label}>
            <div>
              {entries.map((entry) => (
                <NavLink key={entry.href} entry={entry} isActive={false} />
              ))}
            </div>
          </Section>
        ))}
      </SimpleGrid>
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
