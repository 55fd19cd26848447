import { Button, Combobox, Group, Text, useCombobox } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { Building2, ChevronsUpDown } from "lucide-react";
import { useState } from "react";
import { useLocation } from "wouter";
import { isProvider, useGet, useSession } from "../api";
import { t } from "../i18n";
import { tenantPath } from "../kit/hooks";
import { PageLink } from "../kit/links";
import { NameOf, useIsStaged, useName } from "../kit/names";
import { canOpen } from "./linkRights";
import { activeEntry, navEntries } from "./registry";

const ALL = "*";

function Switcher({ tenant }: { tenant?: string }) {
  const session = useSession();
  const [path, navigate] = useLocation();
  const [search, setSearch] = useState("");
  const [q] = useDebouncedValue(search.trim(), 150);
  const combobox = useCombobox({
    onDropdownOpen: () => combobox.focusSearchInput(),
    onDropdownClose: () => setSearch(""),
  });
  const { data, error } = useGet("/v1/tenants", {
    query: { q, limit: 50 },
    enabled: combobox.dropdownOpened,
    keepPrevious: true,
  });
  const shown = useName("tenant", tenant) || t("All customers");
  const choose = (name: string) => {
    combobox.closeDropdown();
    combobox.focusTarget();
    // The same list opens in the other tenant. A detail page has no counterpart there.
    const list = tenant && activeEntry(navEntries(session, tenant), path)?.href.replace(`/t/${tenant}`, `/t/${name}`);
    const offered = navEntries(session, name).map(({ href }) => href);
    const candidates = [...offered.filter((href) => href === list), `/t/${name}`, ...offered];
    const target = candidates.find((href) => canOpen(session, href));
    navigate((name !== ALL && target) || "/");
  };
  return (
    <Combobox
      store={combobox}
      width={260}
      position="bottom-start"
      shadow="md"
      keepMounted={false}
      onOptionSubmit={choose}
    >
      <Combobox.Target withAriaAttributes={false}>
        <Button
          variant="default"
          h={34}
          px={10}
          miw={0}
          maw={240}
          aria-label={t("Switch customer: {tenant}", { tenant: shown })}
          aria-expanded={combobox.dropdownOpened}
          leftSection={<Building2 size={15} />}
          rightSection={<ChevronsUpDown size={14} />}
          onClick={() => combobox.toggleDropdown()}
        >
          <Text span inherit truncate lh={1.5}>
            {shown}
          </Text>
        </Button>
      </Combobox.Target>
      <Combobox.Dropdown>
        <Combobox.Search
          aria-label={t("Find a customer")}
          placeholder={t("Find a customer")}
          value={search}
          onChange={(event) => setSearch(event.currentTarget.value)}
        />
        <Combobox.Options aria-label={t("Customers")} tabIndex={0} mah={320} style={{ overflowY: "auto" }}>
          {!search && <Combobox.Option value={ALL}>{t("All customers")}</Combobox.Option>}
          {data?.items.map(({ name = "", display_name }) => (
            <Combobox.Option key={name} value={name} fw={name === tenant ? 650 : undefined}>
              {display_name || name}
            </Combobox.Option>
          ))}
          {!data && error && <Combobox.Empty>{t("The data could not be loaded")}</Combobox.Empty>}
          {data?.items.length === 0 && <Combobox.Empty>{t("No customers found")}</Combobox.Empty>}
          {data?.next_cursor && <Combobox.Empty>{t("Type to find more")}</Combobox.Empty>}
        </Combobox.Options>
      </Combobox.Dropdown>
    </Combobox>
  );
}

/** Says on each of a staged tenant's pages why its calls do not work. For an operator it links to the migration. */
function StagedBadge({ tenant }: { tenant: string }) {
  const [session, href] = [useSession(), tenantPath(tenant, "migration")];
  if (!useIsStaged(tenant)) return null;
  return canOpen(session, href) ? (
    <PageLink href={href} className="status-badge" data-tone="info">
      {t("Staged")}
    </PageLink>
  ) : (
    <span className="status-badge" data-tone="info">
      {t("Not in service")}
    </span>
  );
}

/** Names the tenant that the page belongs to. Operators and resellers can choose another. */
export function TenantSwitcher({ tenant }: { tenant?: string }) {
  return (
    <>
      <Name tenant={tenant} />
      {tenant && <StagedBadge tenant={tenant} />}
    </>
  );
}

function Name({ tenant }: { tenant?: string }) {
  if (isProvider(useSession())) return <Switcher tenant={tenant} />;
  return (
    <Group gap={8} wrap="nowrap" miw={0}>
      <Building2 size={15} />
      <Text size="sm" fw={600} truncate>
        {tenant && <NameOf kind="tenant" name={tenant} />}
      </Text>
    </Group>
  );
}
