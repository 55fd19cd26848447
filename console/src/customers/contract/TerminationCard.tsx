// A termination on a date, for the customer and its staff.

import { Button } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { type Schemas, api, useGet, useMay, useSession } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, DescriptionList, Section, formatAmount } from "../../kit";
import { useManages } from "../account";
import { useStanding } from "../standing/StandingBadge";
import { dayText } from "./days";
import { NoticeDialog } from "./NoticeDialog";

type Giver = Schemas["NoticeGiver"];

const TERMINATION = "/v1/tenants/{tenant}/termination";

/** A party can change its own notice, and that of a party before it. */
const GIVERS: Giver[] = ["customer", "reseller", "provider"];

function useGiver(tenant: string): Giver {
  const [{ role }, manages] = [useSession(), useManages(tenant)];
  if (role === "operator") return "provider";
  return manages ? "reseller" : "customer";
}

function giverText(by: Giver, reader: Giver): string {
  if (by === "customer") return t("Customer");
  // A reseller is the provider of its customers.
  return by === "reseller" && reader !== "customer" ? t("Reseller") : t("Provider");
}

function Facts({ view, reader }: { view: Schemas["TerminationView"]; reader: Giver }): ReactNode {
  const { notice, currency, earliest_day: earliest, free_day: free } = view;
  const items = notice
    ? [
        { label: t("Last day"), value: <b>{dayText(notice.last_day)}</b> },
        { label: t("Agreed charge"), value: formatAmount(notice.charge, currency) },
        { label: t("Notice given"), value: `${dayText(notice.given)} · ${giverText(notice.by, reader)}` },
        !!notice.reason && { label: t("Reason"), value: notice.reason },
      ]
    : [
        !!earliest && { label: t("End of the notice period"), value: dayText(earliest) },
        { label: t("Free of charge from"), value: dayText(free) },
      ];
  return <DescriptionList items={items} />;
}

export default function TerminationCard({ tenant }: { tenant: string }): ReactNode {
  const [path, giver, may, standing] = [{ tenant }, useGiver(tenant), useMay(), useStanding(tenant)?.standing];
  const view = useGet(TERMINATION, { path, enabled: may(`GET ${TERMINATION}`) }).data;
  const [isOpen, setOpen] = useState(false);
  if (!view || !standing || standing === "terminated") return null;
  const { notice } = view;
  const canGive = giver !== "customer" || Boolean(view.earliest_day);
  if (!notice && !canGive) return null;
  const isLocked = !!notice && GIVERS.indexOf(notice.by) > GIVERS.indexOf(giver);
  const actions = !isLocked && may(`POST ${TERMINATION}`) && (
    <>
      {canGive && (
        <Button size="xs" variant="default" onClick={() => setOpen(true)}>
          {notice ? t("Change notice") : t("Give notice")}
        </Button>
      )}
      {notice && (
        <ConfirmButton
          size="xs"
          danger={false}
          title={t("Withdraw the notice?")}
          message={t("The service and its fees go on. A new notice starts a new notice period.")}
          success={t("Notice withdrawn")}
          onConfirm={() => api.post(`${TERMINATION}/withdraw`, { path })}
        >
          {t("Withdraw notice")}
        </ConfirmButton>
      )}
    </>
  );
  return (
    <Section
      title={t("End of the contract")}
      description={isLocked && t("Your provider has given this notice, so only your provider can change it.")}
      actions={actions}
    >
      <Facts view={view} reader={giver} />
      {isOpen && <NoticeDialog {...{ tenant, view }} onClose={() => setOpen(false)} />}
    </Section>
  );
}
