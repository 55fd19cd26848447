import { type ReactNode, useState } from "react";
import { type AroundNavHandler, Router } from "wouter";
import { t } from "../i18n";
import { ConfirmDialog } from "../kit/ConfirmButton";
import { hasUnsavedChanges } from "../kit/form/leaveGuard";

/** The router. It asks before a link leaves a page with unsaved changes. */
export function GuardedRouter({ children }: { children: ReactNode }) {
  const [pending, setPending] = useState<{ proceed: () => void }>();
  const [aroundNav] = useState((): AroundNavHandler => (navigate, to, options) => {
    const isLeaving = new URL(to, location.href).pathname !== location.pathname;
    const proceed = () => {
      navigate(to, options);
      if (isLeaving) scrollTo(0, 0);
    };
    if (isLeaving && hasUnsavedChanges()) setPending({ proceed });
    else proceed();
  });
  return (
    <Router aroundNav={aroundNav}>
      {children}
      <ConfirmDialog
        opened={pending !== undefined}
        title={t("Leave without saving?")}
        message={t("Your changes on this page are not saved yet.")}
        confirmLabel={t("Leave page")}
        danger={false}
        onConfirm={() => pending?.proceed()}
        onClose={() => setPending(undefined)}
      />
    </Router>
  );
}
