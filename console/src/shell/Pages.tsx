import { Compass, Lock } from "lucide-react";
import { Suspense } from "react";
import { Redirect, Route, Switch, useLocation } from "wouter";
import { reloadAtLiveNode, useSession } from "../api";
import { tenantOfPath } from "../api/session";
import { t } from "../i18n";
import { HubContext } from "../kit/hub";
import { LinkButton } from "../kit/links";
import { Page } from "../kit/Page";
import { EmptyState, Loading } from "../kit/states";
import { ErrorBoundary } from "./ErrorBoundary";
import { useMenu } from "./menu";
import { movedPath } from "./redirects";
import { PAGES, isAllowed, landingPath } from "./registry";
import { useIsTenantMissing } from "./useIsTenantMissing";

const NOT_FOUND = {
  icon: Compass,
  title: t("There is no page at this address"),
  description: t("Check the link for typos."),
};
const FORBIDDEN = {
  icon: Lock,
  title: t("Your role cannot open this page"),
  description: t("Ask an administrator for access."),
};

function Unavailable({ exists }: { exists: boolean }) {
  const session = useSession();
  const [path] = useLocation();
  const target = path === "/" ? landingPath(session) : !exists && movedPath(path, session.tenant);
  if (target) return <Redirect to={target} replace />;
  const home = <LinkButton href="/">{t("Go to the start page")}</LinkButton>;
  return (
    <Page title={exists ? t("No access") : t("Page not found")}>
      <EmptyState {...(exists ? FORBIDDEN : NOT_FOUND)} action={home} />
    </Page>
  );
}

/** The page for the current path. It remounts when the path changes. `tenant` is that of the menu. */
export function Pages({ tenant }: { tenant?: string }) {
  const session = useSession();
  const [path] = useLocation();
  const hub = useMenu(tenant).daily.find(({ tabs }) => tabs?.some(({ href }) => href === path));
  if (useIsTenantMissing(tenantOfPath(path))) return <Unavailable exists={false} />;
  const allowed = PAGES.filter((page) => isAllowed(page, session, tenantOfPath(path)));
  return (
    <ErrorBoundary key={path} reload={() => reloadAtLiveNode(session)}>
      <Suspense fallback={<Loading rows={6} />}>
        <Switch>
          {allowed.map(({ path, Component }) => (
            <Route key={path} path={path}>
              <HubContext value={hub}>
                <Component />
              </HubContext>
            </Route>
          ))}
          {PAGES.map(({ path }) => (
            <Route key={path} path={path}>
              <Unavailable exists />
            </Route>
          ))}
          <Route>
            <Unavailable exists={false} />
          </Route>
        </Switch>
      </Suspense>
    </ErrorBoundary>
  );
}
