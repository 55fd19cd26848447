import { Suspense, lazy, useState } from "react";
import { useLocation } from "wouter";
import { tenantOfPath, useAllows } from "../api/session";
import { t } from "../i18n";
import { Loading } from "./states";

const ChangeTable = lazy(() => import("../changes/ChangeTable"));

/** A resource of the page's tenant, or of the provider. An unsaved one has no key. */
export interface HistoryOf {
  kind: string;
  key?: string;
}

/** A resource's changes, which load when the user opens the section. */
export function HistorySection({ of }: { of: HistoryOf }) {
  const [[path], [isOpen, setOpen]] = [useLocation(), useState(false)];
  if (!useAllows(tenantOfPath(path) ? "GET /v1/tenants/{tenant}/changes" : "GET /v1/changes") || !of.key) return null;
  return (
    <details className="history" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{t("Change history")}</summary>
      <Suspense fallback={<Loading />}>{isOpen && <ChangeTable of={of} pageSize={10} />}</Suspense>
    </details>
  );
}
