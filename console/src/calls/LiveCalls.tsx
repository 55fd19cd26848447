import { Button, Group } from "@mantine/core";
import { PhoneCall } from "lucide-react";
import { useState } from "react";
import { useSession } from "../api";
import { t } from "../i18n";
import { DataTable, Page, StatusBadge, formatTime } from "../kit";
import { May } from "../kit/rights";
import { OriginateDialog } from "./control/dialogs";
import { CustomerLink, Party } from "./display";
import { CallState, Elapsed, HangUpButton, type LiveCall } from "./liveCall";
import { scopedPath, useScope } from "./scope";

const States = ({ call }: { call: LiveCall }) => (
  <Group gap={6}>
    <CallState call={call} />
    {call.legs.some((leg) => leg.muted) && <StatusBadge tone="warning">{t("Muted")}</StatusBadge>}
    {call.legs.some((leg) => leg.at_mobile) && <StatusBadge tone="info">{t("On a mobile")}</StatusBadge>}
    {call.recording && <StatusBadge tone="neutral">{t("Recording")}</StatusBadge>}
  </Group>
);

/** Users and supervisors place calls only from an extension of their own. */
function OriginateButton({ tenant }: { tenant: string }) {
  const [{ role, phone }, [isOpen, setOpen]] = [useSession(), useState(false)];
  if (!phone && (role === "user" || role === "supervisor")) return null;
  return (
    <>
      <May to="POST /v1/tenants/{tenant}/calls">
        <Button onClick={() => setOpen(true)}>{t("Place a call")}</Button>
      </May>
      {isOpen && <OriginateDialog tenant={tenant} onClose={() => setOpen(false)} />}
    </>
  );
}

export default function LiveCalls() {
  const tenant = useScope();
  const isOperator = useSession().role === "operator";
  return (
    <Page
      title={t("Live calls")}
      description={t(
        "The calls that are ringing or connected right now. Open a call to hold, mute or transfer its parties.",
      )}
      actions={tenant && <OriginateButton tenant={tenant} />}
    >
      <DataTable
        list={tenant ? "/v1/tenants/{tenant}/calls" : "/v1/calls"}
        label={t("Live calls")}
        search={tenant ? t("Number") : t("Number or customer")}
        defaultSort="-start"
        every={3_000}
        csv={["start", "tenant", "from", "to", "state", "answer", "node", "id"]}
        rowKey={(call) => call.id}
        rowHref={(call) => scopedPath(tenant, "calls", call.id)}
        columns={[
          { header: t("Started"), sort: "start", cell: (call) => formatTime(call.start) },
          !tenant && { header: t("Customer"), sort: "tenant", cell: (call) => <CustomerLink tenant={call.tenant} /> },
          { header: t("From"), sort: "from", cell: (call) => <Party number={call.from} name={call.from_name} /> },
          { header: t("To"), sort: "to", cell: (call) => <Party number={call.to} /> },
          { header: t("State"), sort: "state", cell: (call) => <States call={call} /> },
          { header: t("Duration"), align: "right", cell: (call) => <Elapsed call={call} /> },
          isOperator && { header: t("Node"), sort: "node", secondary: true, cell: (call) => call.node },
          { header: "", cell: (call) => <HangUpButton call={call} size="xs" /> },
        ]}
        empty={{
          icon: PhoneCall,
          title: t("No active calls"),
          description: t("A call appears here as soon as it starts, and moves to the call records when it ends."),
        }}
      />
    </Page>
  );
}
