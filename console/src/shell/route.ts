// The types of an area's routes.ts.

import type { LucideIcon } from "lucide-react";
import type { ComponentType } from "react";
import type { Operation, Session } from "../api";

export type NavGroup =
  | "overview"
  | "customers"
  | "sales"
  | "numbers"
  | "carriers"
  | "pbx"
  | "desk"
  | "calls"
  | "billing"
  | "integrations"
  | "system";

export interface PageRoute {
  /** A wouter pattern. A tenant's pages start with `/t/:tenant`. */
  path: string;
  /** Imports the module whose default export is the page. */
  load: () => Promise<{ default: ComponentType }>;
  /** The operation that the user's role must allow. */
  needs?: Operation;
  /** A further condition for the page. `tenant` is the tenant in the URL. */
  when?: (session: Session, tenant?: string) => boolean;
  /** An entry is under "Settings" or "More", unless menu.ts puts it into the sidebar. purposes/ has its line. */
  nav?: {
    group: NavGroup;
    label: string;
    icon: LucideIcon;
    /** Makes the page a tab of this entry of the sidebar, in place of an entry of its own. */
    hub?: "calls" | "reports";
    /** The position in the group, lowest first. The default is 50. */
    order?: number;
    /** Hides the entry from some users who may still open the page. */
    when?: (session: Session, tenant?: string) => boolean;
    /** Hides the entry if the tenant's plan lacks this paid feature, a kind of call-flow step. */
    feature?: string;
    /** Renders a count beside the label. */
    badge?: ComponentType;
  };
}
