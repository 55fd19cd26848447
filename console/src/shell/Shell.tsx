// The frame around the pages: header, sidebar and softphone.

import { AppShell, Box, Burger, Group } from "@mantine/core";
import { Suspense, lazy, useEffect, useEffectEvent, useState } from "react";
import { useLocation } from "wouter";
import { type Message, activeNode, connection, isProvider, queryClient, useSession } from "../api";
import { followEvents } from "../api/events";
import { tenantOfPath } from "../api/session";
import { stopViewing } from "../api/viewAs";
import { t } from "../i18n";
import { toast } from "../kit/toast";
import { PhoneButton } from "../phone";
import { Brand } from "./Brand";
import { GuardedRouter } from "./GuardedRouter";
import { LinkAccess } from "./LinkAccess";
import { Pages } from "./Pages";
import { SearchButton } from "./SearchButton";
import { Sidebar } from "./Sidebar";
import { UserMenu } from "./UserMenu";
import { showWarnings } from "./warnings";

const SIDEBAR_WIDTH = 232;
const TenantSwitcher = lazy(() => import("./TenantSwitcher").then((module) => ({ default: module.TenantSwitcher })));
const PasswordPrompt = lazy(() => import("../auth/PasswordPrompt"));
const ScreenPops = lazy(() => import("../crm/calling/ScreenPops"));
const Workplace = lazy(() => import("../desk/workplace/Workplace"));
const ViewBanner = lazy(() => import("../system/access/ViewBanner"));
const Banners = lazy(() => import("../announcements/Banners"));
const FreezeBanner = lazy(() => import("../customers/standing/FreezeBanner"));
/** A tenant's home page and billing page, which show the freeze themselves. */
const SHOWS_FREEZE = /^\/t\/[^/]+(\/billing)?$/;

function Layout() {
  const session = useSession();
  const [path] = useLocation();
  const tenant = isProvider(session) ? tenantOfPath(path) : (session.tenant ?? undefined);
  // On a phone the sidebar covers the page. It closes when the path changes.
  const [openAt, setOpenAt] = useState<string>();
  if (openAt !== undefined && openAt !== path) setOpenAt(undefined);
  const isOpen = openAt === path;
  const needsBanner = session.role === "tenant_admin" && !SHOWS_FREEZE.test(path);
  return (
    <AppShell
      header={{ height: 56 }}
      transitionDuration={0}
      navbar={{ width: SIDEBAR_WIDTH, breakpoint: "sm", collapsed: { mobile: !isOpen } }}
      padding={{ base: "md", md: "xl" }}
    >
      <AppShell.Header className="shell-bar">
        <a className="skip-link" href="#content">
          {t("Skip to content")}
        </a>
        <Group h="100%" px="md" gap="xs" wrap="nowrap">
          <Burger
            opened={isOpen}
            onClick={() => setOpenAt(isOpen ? undefined : path)}
            hiddenFrom="sm"
            size="sm"
            aria-label={t("Menu")}
          />
          <Box w={SIDEBAR_WIDTH - 10} pl={4} flex="none" visibleFrom="sm">
            <Brand brand={session.brand} />
          </Box>
          <Suspense>
            <TenantSwitcher tenant={tenant} />
          </Suspense>
          <Box flex={1} />
          <SearchButton tenant={tenant} />
          <PhoneButton />
          <UserMenu />
        </Group>
      </AppShell.Header>
      <AppShell.Navbar className="shell-bar shell-nav" aria-label={t("Main")} data-open={isOpen || undefined}>
        <Box hiddenFrom="sm" px="lg" pt="md">
          <Brand brand={session.brand} />
        </Box>
        <Sidebar tenant={tenant} />
      </AppShell.Navbar>
      <AppShell.Main id="content" className="shell-main" tabIndex={-1}>
        <Suspense>{session.viewed && <ViewBanner />}</Suspense>
        <Suspense>
          <Banners />
        </Suspense>
        <Suspense>{needsBanner && tenant && <FreezeBanner tenant={tenant} />}</Suspense>
        <Suspense>
          {session.phone && session.tenant && <Workplace tenant={session.tenant} extension={session.phone.extension} />}
        </Suspense>
        <Pages tenant={tenant} />
        <Suspense>{session.phone && session.tenant && <ScreenPops tenant={session.tenant} />}</Suspense>
      </AppShell.Main>
    </AppShell>
  );
}

export function Shell({ onExpired }: { onExpired: () => void }) {
  const session = useSession();
  const expire = useEffectEvent(() => {
    queryClient.clear();
    stopViewing();
    onExpired();
  });
  useEffect(() => followEvents(session), [session]);
  useEffect(() => {
    const stop = new AbortController();
    const on = (name: string, listener: (event: Event) => void) => connection.addEventListener(name, listener, stop);
    on("expired", () => expire());
    on("warning", (event) => void showWarnings((event as CustomEvent<Message[]>).detail));
    on("failover", () =>
      toast.info(
        t("A node does not respond. The console now uses {host}.", { host: new URL(activeNode()).host }),
        "failover",
      ),
    );
    return () => stop.abort();
  }, []);
  return (
    <GuardedRouter>
      <LinkAccess>
        <Layout />
      </LinkAccess>
      <Suspense>
        <PasswordPrompt />
      </Suspense>
    </GuardedRouter>
  );
}
