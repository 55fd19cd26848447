// The call pages exist for the whole provider and for one tenant.

import { useParams } from "wouter";
import { tenantPath } from "../kit";

/** The tenant in the URL, or `undefined` on a provider page. */
export const useScope = (): string | undefined => useParams<{ tenant?: string }>().tenant;

/** A console path in the scope. */
export const scopedPath = (tenant: string | undefined, ...parts: string[]) =>
  tenant ? tenantPath(tenant, ...parts) : `/${parts.map(encodeURIComponent).join("/")}`;
