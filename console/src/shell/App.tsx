import { Center, Loader } from "@mantine/core";
import { Suspense, lazy, useEffect, useState } from "react";
import { ApiError, type Schemas, type Session, errorText } from "../api";
import { SessionContext, openSession } from "../api/session";
import { t } from "../i18n";
import { adaptLanguage } from "../i18n/language";
import { Toasts } from "../kit/toast";
import { ErrorBoundary } from "./ErrorBoundary";
import { Shell } from "./Shell";
import { Theme } from "./theme";

const Login = lazy(() => import("../auth/Login"));
const ResetPassword = lazy(() => import("../auth/ResetPassword"));
const Reference = lazy(() => import("../reference/Reference"));

const fragment = new URLSearchParams(location.hash.slice(1));
const resetToken = fragment.get("reset");
const isReference = location.pathname.startsWith("/v1/docs");

interface Visit {
  session?: Session;
  /** Why the login form is shown, if not simply because nobody is logged in. */
  notice?: string;
  /** A login that lacks only its second factor. */
  started?: Schemas["LoginBody"];
}

function failedVisit(error: unknown): Visit {
  if (!(error instanceof ApiError) || error.status !== 401) return { notice: errorText(error) };
  return fragment.has("link") ? { notice: t("This login link has expired or was already used.") } : {};
}

// This runs once for each page load, outside React, because a login link works only once.
const firstVisit = isReference || resetToken ? undefined : openSession().then((session) => ({ session }), failedVisit);

// A link that is pasted into an open tab changes only the fragment, which does not load the page.
addEventListener("hashchange", () => /^#(link|reset)=/.test(location.hash) && location.reload());

const Spinner = () => (
  <Center mih="100dvh">
    <Loader role="status" aria-label={t("Loading")} />
  </Center>
);

function Screen({ visit, setVisit }: { visit?: Visit; setVisit: (visit: Visit) => void }) {
  if (isReference) return <Reference />;
  if (!visit) return resetToken ? <ResetPassword token={resetToken} onDone={setVisit} /> : <Spinner />;
  if (!visit.session) return <Login {...visit} onLogin={(session) => setVisit({ session })} />;
  return (
    <SessionContext value={visit.session}>
      <Shell onExpired={() => setVisit({ notice: t("Your session has ended. Log in again to continue.") })} />
    </SessionContext>
  );
}

export function App() {
  const [visit, setVisit] = useState<Visit>();
  useEffect(() => void firstVisit?.then(setVisit), []);
  useEffect(() => {
    // A session that came from another node has no cookie here, so a reload would end it.
    const session = fragment.has("session") ? undefined : visit?.session;
    if (session && !session.viewed) adaptLanguage(session.role === "operator");
  }, [visit]);
  return (
    <Theme color={visit?.session?.brand?.color}>
      <ErrorBoundary>
        <Suspense fallback={<Spinner />}>
          <Screen visit={visit} setVisit={setVisit} />
        </Suspense>
      </ErrorBoundary>
      <Toasts />
    </Theme>
  );
}
