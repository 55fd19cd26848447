import { UnstyledButton } from "@mantine/core";
import { useLocalStorage } from "@mantine/hooks";
import { ArrowLeft, ChevronDown } from "lucide-react";
import { Suspense } from "react";
import { Link, useLocation } from "wouter";
import { isProvider, useSession } from "../api";
import { t } from "../i18n";
import { type NavEntry, activeEntry, navGroups } from "./registry";

function NavLink({ entry, isActive }: { entry: NavEntry; isActive: boolean }) {
  const { href, label, icon: Icon, badge: Badge } = entry;
  return (
    <Link href={href} className="nav-link" aria-current={isActive ? "page" : undefined}>
      <Icon size={16} />
      <span className="nav-label">{label}</span>
      <Suspense>{Badge && <Badge />}</Suspense>
    </Link>
  );
}

/** The pages of `tenant`, or the provider's pages. */
export function Sidebar({ tenant }: { tenant?: string }) {
  const session = useSession();
  const [path] = useLocation();
  const [closed, setClosed] = useLocalStorage<string[]>({ key: "closed-nav-groups", defaultValue: [] });
  const groups = navGroups(session, tenant);
  const active = activeEntry(
    groups.flatMap((group) => group.entries),
    path,
  );
  const toggle = (label: string) =>
    setClosed(closed.includes(label) ? closed.filter((other) => other !== label) : [...closed, label]);
  return (
    <div className="nav-scroll">
      {tenant && isProvider(session) && (
        <Link href="/customers" className="nav-link">
          <ArrowLeft size={16} />
          {t("All customers")}
        </Link>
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
    </div>
  );
}
