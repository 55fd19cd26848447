import { ArrowRightLeft, Plus } from "lucide-react";
import { useSession, useTenant } from "../../api";
import { t } from "../../i18n";
import { DataTable, LinkButton, Page, formatDate, formatDateTime, formatPhone, tenantPath } from "../../kit";
import { May } from "../../kit/rights";
import { PORT_STATES, StateBadge, stateOptions } from "../states";
import type { Port } from "./portForm";

const summary = ({ numbers: [first, ...others] }: Port) =>
  `${formatPhone(first?.number)}${others.length > 0 ? ` ${t("and {count} more", { count: others.length })}` : ""}`;

export default function PortList() {
  const tenant = useTenant();
  const form = tenantPath(tenant, "port-orders", "new");
  const actions = (
    <>
      {useSession().role === "operator" && (
        <May to="POST /v1/tenants/{tenant}/port-orders">
          <LinkButton href={`${form}?direction=out`} variant="default">
            {t("Port numbers out")}
          </LinkButton>
        </May>
      )}
      <May to="POST /v1/tenants/{tenant}/port-orders">
        <LinkButton href={form} leftSection={<Plus size={16} />}>
          {t("Port numbers in")}
        </LinkButton>
      </May>
    </>
  );
  return (
    <Page title={t("Port orders")} description={t("Numbers that move from or to another carrier.")} actions={actions}>
      <DataTable
        list="/v1/tenants/{tenant}/port-orders"
        label={t("Port orders")}
        rowKey={({ id }) => id}
        rowHref={({ id }) => tenantPath(tenant, "port-orders", id)}
        search={t("Number or carrier")}
        filters={[{ field: "state", label: t("Status"), options: stateOptions(PORT_STATES) }]}
        csv={false}
        columns={[
          {
            header: t("Order"),
            cell: ({ reference: id, direction }) =>
              direction === "in" ? t("Port-in {id}", { id }) : t("Port-out {id}", { id }),
          },
          { header: t("Numbers"), cell: summary },
          { header: t("Status"), cell: ({ state }) => <StateBadge of={PORT_STATES} state={state} /> },
          { header: t("FOC date"), sort: "foc", cell: ({ foc }) => formatDateTime(foc) },
          { header: t("Other carrier"), secondary: true, cell: ({ holder }) => holder.carrier },
          { header: t("Created"), sort: "created", secondary: true, cell: ({ created }) => formatDate(created) },
        ]}
        empty={{
          icon: ArrowRightLeft,
          title: t("No port orders yet"),
          description: t(
            "To keep your existing numbers, you need a signed letter of authorisation (LOA) and a recent bill.",
          ),
        }}
      />
    </Page>
  );
}
