import { CalendarSync } from "lucide-react";
import type { ReactNode } from "react";
import { useTenant } from "../../api";
import { t } from "../../i18n";
import { DataTable, NO_VALUE, Page, formatPhone, orDash, tenantPath } from "../../kit";
import { labelOf } from "../../kit/names";
import { FeatureHint } from "../../shop/features";
import { numbersOf, useNumbers } from "../routing/numbers";
import { AddButton } from "../routing/RoutedPage";
import { ROTA, type Rota, formatLocal, handoversOf, onCallOf, usePersonLabel } from "./rota";

export default function RotaList(): ReactNode {
  const [tenant, personLabel, numbers] = [useTenant(), usePersonLabel(), useNumbers().data];
  const nextHandover = (rota: Rota): string => {
    const [next] = handoversOf(rota);
    return next ? `${formatLocal(next.at)}: ${personLabel(next.to)}` : NO_VALUE;
  };
  return (
    <Page
      title={ROTA.title}
      description={t("Ring the person who is on call, and escalate if nobody answers.")}
      actions={<AddButton type={ROTA} />}
    >
      <FeatureHint feature="dial" subject={ROTA.title} />
      <DataTable
        list="/v1/tenants/{tenant}/rotas"
        label={ROTA.title}
        rowKey={({ name }) => name}
        rowHref={({ name }) => tenantPath(tenant, ROTA.page, name)}
        search={t("Name")}
        csv={false}
        columns={[
          { header: t("Name"), sort: "name", cell: labelOf },
          { header: t("On call now"), cell: (rota) => personLabel(onCallOf(rota)) },
          { header: t("Next handover"), secondary: true, cell: nextHandover },
          {
            header: t("Numbers"),
            secondary: true,
            cell: ({ name = "" }) => orDash(numbersOf(numbers, { rota: name }).map(formatPhone).join(", ")),
          },
        ]}
        empty={{
          icon: CalendarSync,
          title: t("No rotas yet"),
          description: t("The members of a rota take turns, such as for a week each."),
        }}
      />
    </Page>
  );
}
