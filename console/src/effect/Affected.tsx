// The customers and the calls that a change affects.

import { Anchor, Group, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { type Schemas, useAll, useTenant } from "../api";
import { causeOf } from "../calls/causes";
import { t } from "../i18n";
import type { Naming } from "../i18n/server/reword";
import { SimpleTable, StatusBadge, formatDateTime, formatNumber, formatPhone, tenantPath, useCanOpen } from "../kit";
import { tenantName, useNames } from "../kit/names";
import { bareText, findingText, namingOf } from "../pbx/numbers/route/stops";
import { Detail } from "../shop/Detail";
import { useFirst } from "./useFirst";
import { EFFECTS, type Impact, effectsOf, signedMoney } from "./wording";

type Call = Schemas["AffectedCallView"];

function Customers({ impact }: { impact: Impact }): ReactNode {
  const [rows, more] = useFirst(impact.tenants);
  const money = (header: string, field: "revenue_change" | "margin_change") =>
    Boolean(impact.currency) && {
      header,
      align: "right" as const,
      cell: (one: Schemas["TenantImpactView"]) => signedMoney(one[field], one.currency),
    };
  return (
    <>
      <SimpleTable
        label={t("Affected customers")}
        rows={rows}
        rowKey={(one) => one.tenant}
        columns={[
          { header: t("Customer"), cell: (one) => tenantName(one.tenant) },
          ...effectsOf(impact).map((effect) => ({
            header: EFFECTS[effect].label,
            align: "right" as const,
            cell: (one: Schemas["TenantImpactView"]) => formatNumber(one[effect]),
          })),
          money(t("Revenue"), "revenue_change"),
          money(t("Margin"), "margin_change"),
        ]}
      />
      {more && <Group>{more}</Group>}
    </>
  );
}

/** The call opens in a new tab, because this one holds the unsaved change. */
function CallLink({ call }: { call: Call }): ReactNode {
  const [href, text] = [tenantPath(call.tenant, "history", call.interaction), formatDateTime(call.start)];
  if (!useCanOpen()(href)) return text;
  return (
    <Anchor href={href} target="_blank" inherit className="text-link no-wrap">
      {text}
    </Anchor>
  );
}

function fateText({ cause, trunk, numbers, steps }: Schemas["CallFateView"], name: Naming): string {
  if (cause) return causeOf(cause).label;
  const parties = numbers.map(name).join(", ");
  // `numbers` says who rings.
  const others = steps.filter(({ code }) => code !== "rings");
  const lines = new Set(others.map((step) => findingText(step, name) ?? bareText(step)));
  return [trunk ? t("{number} through {trunk}", { number: parties, trunk }) : parties, [...lines].join(" ")]
    .filter(Boolean)
    .join(" · ");
}

/** Names are known only for the page's tenant. */
function useNaming(): (owner: string) => Naming {
  const [tenant, names] = [useTenant(), useNames()];
  const read = { path: { tenant }, enabled: tenant !== "", live: false };
  const extensions = useAll("/v1/tenants/{tenant}/extensions", read).data;
  const own = namingOf(new Map(extensions?.map(({ number = "", name = "" }) => [number, name])), names);
  return (owner) => (owner === tenant ? own : namingOf(undefined, (_, key) => key));
}

function Calls({ impact, namesCustomers }: Props): ReactNode {
  const [[rows, more], naming] = [useFirst(impact.calls), useNaming()];
  const count = effectsOf(impact).reduce((sum, effect) => sum + impact[effect], 0);
  const time = (call: Call) => (
    <>
      <CallLink call={call} />
      <Detail>{namesCustomers && tenantName(call.tenant)}</Detail>
    </>
  );
  return (
    <>
      <SimpleTable
        label={t("Affected calls")}
        rows={rows}
        rowKey={(call) => rows.indexOf(call)}
        columns={[
          { header: t("Time"), cell: time },
          { header: t("From"), cell: (call) => formatPhone(call.from) },
          { header: t("To"), cell: (call) => formatPhone(call.to) },
          {
            header: t("Effect"),
            cell: ({ effect }) => <StatusBadge tone={EFFECTS[effect].tone}>{EFFECTS[effect].label}</StatusBadge>,
          },
          { header: t("Before"), cell: (call) => fateText(call.before, naming(call.tenant)) },
          { header: t("After"), cell: (call) => fateText(call.after, naming(call.tenant)) },
        ]}
      />
      <Group>
        {more}
        <Text size="xs" c="dimmed">
          {t("{shown} of {count, plural, one {# result} other {# results}}", { shown: rows.length, count })}
        </Text>
      </Group>
    </>
  );
}

interface Props {
  impact: Impact;
  namesCustomers: boolean;
}

export default function Affected(props: Props): ReactNode {
  return (
    <>
      {props.namesCustomers && <Customers impact={props.impact} />}
      <Calls {...props} />
    </>
  );
}
