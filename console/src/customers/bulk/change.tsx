// The parts that the preview, the list and the page of a change of many customers share.

import { Pagination } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { type Schemas, api, errorText } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, SimpleTable, StatusBadge, type Tone, formatAmount, formatDate, tenantPath } from "../../kit";
import { tenantName } from "../../kit/names";
import { Detail } from "../../shop/Detail";
import { usePlanTitle } from "../account";
import { type Terms, termLines } from "./terms";

type Change = Schemas["CustomerChangeView"];
type Changed = Schemas["ChangedCustomerView"];

const PAGE_SIZE = 25;

export const changePath = (id?: string | null): string => `/customer-changes/${id}`;

export const startText = ({ start }: Change): string => (start ? formatDate(start, "UTC") : t("At once"));

const STATES: Record<Change["state"] | Changed["state"], [label: string, tone: Tone]> = {
  waiting: [t("Scheduled|change"), "info"],
  started: [t("Applied"), "good"],
  applied: [t("Applied"), "good"],
  undone: [t("Undone|change"), "neutral"],
  reverted: [t("Undone|change"), "neutral"],
  cancelled: [t("Cancelled"), "neutral"],
  unchanged: [t("Unchanged"), "neutral"],
  failed: [t("Failed"), "bad"],
  kept: [t("Not undone"), "warning"],
};

export function StateBadge({ state }: { state: keyof typeof STATES }): ReactNode {
  return <StatusBadge tone={STATES[state][1]}>{STATES[state][0]}</StatusBadge>;
}

export function TermList({ terms, currency }: { terms: Terms; currency?: string }): ReactNode {
  return termLines(terms, usePlanTitle(), currency).map((line) => <div key={line}>{line}</div>);
}

export function UndoButton({ change: { id, state }, size }: { change: Change; size?: string }): ReactNode {
  if (state === "undone") return null;
  return (
    <ConfirmButton
      size={size}
      needs="POST /v1/customer-changes/{id}/undo"
      title={t("Undo this change?")}
      message={t(
        "Customers that wait for it stay as they are, and the others get their former settings back. " +
          "Fees and calls in between stay as they were charged.",
      )}
      success={t("Change undone")}
      onConfirm={() => api.post("/v1/customer-changes/{id}/undo", { path: { id: id ?? "" } })}
    >
      {t("Undo")}
    </ConfirmButton>
  );
}

function side(one: Changed, when: "before" | "after"): ReactNode {
  const monthly = one[`monthly_${when}`];
  if (one.state === "unchanged") return when === "after" ? t("Unchanged") : undefined;
  return (
    <>
      <TermList terms={one[when]} currency={one.currency} />
      <Detail>{monthly && t("{amount} a month", { amount: formatAmount(monthly, one.currency) })}</Detail>
    </>
  );
}

const status = ({ state, problem }: Changed) => (
  <>
    <StateBadge state={state} />
    <Detail>{state === "kept" ? t("The settings have changed again since.") : problem && errorText(problem)}</Detail>
  </>
);

/** Each customer's settings before and afterwards. A dry run has no ID, and no links that would leave its dialog. */
export function ChangedCustomers({ change: { id, customers, notify } }: { change: Change }): ReactNode {
  const [page, setPage] = useState(1);
  return (
    <>
      <SimpleTable
        label={t("Customers")}
        rows={customers.slice((page - 1) * PAGE_SIZE, page * PAGE_SIZE)}
        rowKey={(one) => one.tenant}
        rowHref={(one) => (id ? tenantPath(one.tenant) : undefined)}
        columns={[
          { header: t("Customer"), cell: (one) => tenantName(one.tenant) },
          Boolean(id) && { header: t("Status"), cell: status },
          { header: t("Before"), cell: (one) => side(one, "before") },
          { header: t("After"), cell: (one) => side(one, "after") },
          notify && { header: t("Notice to"), cell: (one) => one.notice_to },
        ]}
      />
      {customers.length > PAGE_SIZE && (
        <Pagination
          size="sm"
          total={Math.ceil(customers.length / PAGE_SIZE)}
          value={page}
          onChange={setPage}
          getControlProps={(control) => ({ "aria-label": control === "next" ? t("Next page") : t("Previous page") })}
        />
      )}
    </>
  );
}
