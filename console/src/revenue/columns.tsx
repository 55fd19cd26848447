// The cells that the reports of revenue share.

import type { ReactNode } from "react";
import { locale, t } from "../i18n";
import { type Column, formatAmount, tenantPath } from "../kit";
import { tenantName } from "../kit/names";

/** "2028-04" as "April 2028". */
export const monthText = (month: string): string =>
  new Date(month).toLocaleDateString(locale, { month: "long", year: "numeric", timeZone: "UTC" });

/** The name of a deleted tenant ends with `#` and its ID. */
const isDeleted = (tenant: string) => tenant.includes("#");

export const customerCell = ({ tenant }: { tenant: string }): ReactNode =>
  isDeleted(tenant) ? t("{name} (deleted)", { name: tenant.split("#")[0] }) : tenantName(tenant);

export const customerHref = ({ tenant }: { tenant: string }): string | undefined =>
  isDeleted(tenant) ? undefined : tenantPath(tenant);

export function amountColumn<Field extends string>(
  header: string,
  field: Field,
  secondary = false,
): Column<{ currency: string } & Partial<Record<Field, string | null>>> {
  return { header, sort: field, align: "right", secondary, cell: (row) => formatAmount(row[field], row.currency) };
}
