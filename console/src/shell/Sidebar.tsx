import { UnstyledButton } from "@mantine/core";
import { useLocalStorage } from "@mantine/hooks";
import { ArrowLeft, ChevronDown, Settings } from "lucide-react";
import { Suspense } from "react";
import { useLocation } from "wouter";
import { isProvider, useSession } from "../api";
import { t } from "../i18n";
import { useCanOpen } from "../kit/canOpen";
import { PageLink } from "../kit/links";
import { settingsPage, useMenu } from "./menu";
import { type NavEntry, activeEntry, navGroups } from "./registry";

export function NavLink({ entry, isActive }: { entry: NavEntry; isActive: boolean }) {
  const { href, label, icon: Icon, badge: Badge } = entry;
  return (
    <PageLink href={href} className="nav-link" aria-current={isActive ? "page" : undefined}>
      <Icon size={16} />
      <span className="nav-label">{label}</span>
      <Suspense>{Badge && <Badge />}</Suspense>
    </PageLink>
  );
}

/** The pages of `tenant`, or the provider's pages. */
export function Sidebar({ tenant }: { tenant?: string }) {
  const [session, canOpen] = [useSession(), useCanOpen()];
  const [path] = useLocation();
  const [closed, setClosed] = useLocalStorage<string[]>({ key: "closed-nav-groups", defaultValue: [] });
  const { daily, settings } = useMenu(tenant);
  const groups = navGroups(session, tenant, daily);
  const active = activeEntry([...daily, ...settings], path);
  const toggle = (label: string) =>
    setClosed(closed.includes(label) ? closed.filter((other) => other !== label) : [...closed, label]);
  return (
    <div className="nav-scroll">
      {tenant && isProvider(session) && canOpen("/customers") && (
        <PageLink href="/customers" className="nav-link">
          <ArrowLeft size={16} />
          {t("All customers")}
        </PageLink>
      )}
      {groups.map(({ group, label, entries }) => (
        <div key={group} role="group" aria-label={label || undefined}>
          {label && (
            <UnstyledButton
              className="nav-heading"
              aria-expanded={!closed.includes(label)}
              onClick={() => toggle(label)}
            >
              {label}
              <ChevronDown size={13} />
            </UnstyledButton>
          )}
          {entries
            .filter((entry) => entry === active || !closed.includes(label))
            .map((entry) => (
              <NavLink key={entry.href} entry={entry} isActive={entry === active} />
            ))}
        </div>
      ))}
      {settings.length > 0 && (
        <div role="group" className="nav-settings">
          <NavLink
            entry={{ group: "system", ...settingsPage(tenant), icon: Settings }}
            isActive={path === settingsPage(tenant).href}
          />
          {active && settings.includes(active) && <NavLink entry={active} isActive />}
        </div>
      )}
    </div>
  );
}
