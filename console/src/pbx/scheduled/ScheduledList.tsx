import { Button, Group, Text } from "@mantine/core";
import { CalendarClock, Plus } from "lucide-react";
import { type ReactNode, useState } from "react";
import { api, useTenant } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, DataTable, Page, formatDateTime, formatPhone } from "../../kit";
import { useNames } from "../../kit/names";
import { May } from "../../kit/rights";
import { describeTimes } from "../calendar/TimesInput";
import { useTimeZone } from "../calendar/useTimeZone";
import { ScheduleDialog } from "./ScheduleDialog";
import { SCHEDULED_CALL, type ScheduledCall, isCallback, nextText, purposeLabel } from "./scheduledCall";

function When({ call }: { call: ScheduledCall }): ReactNode {
  const { zone } = useTimeZone();
  if (!call.repeats) return isCallback(call) ? t("When its turn comes") : formatDateTime(call.at);
  return (
    <>
      {describeTimes(call.repeats.times)}
      <Text size="xs" c="dimmed">
        {t("Next: {time}", { time: nextText(call, zone) })}
      </Text>
    </>
  );
}

export default function ScheduledList() {
  const [tenant, names] = [useTenant(), useNames()];
  const [edited, setEdited] = useState<ScheduledCall>();
  const add = (
    <May to={`PUT ${SCHEDULED_CALL}`}>
      <Button leftSection={<Plus size={16} />} onClick={() => setEdited({})}>
        {t("Schedule a call")}
      </Button>
    </May>
  );
  const buttons = (call: ScheduledCall) => (
    <Group gap="xs" justify="flex-end">
      {!isCallback(call) && (
        <May to={`PUT ${SCHEDULED_CALL}`}>
          <Button size="xs" variant="default" onClick={() => setEdited(call)}>
            {t("Edit")}
          </Button>
        </May>
      )}
      <ConfirmButton
        needs={`DELETE ${SCHEDULED_CALL}`}
        size="xs"
        title={t("Cancel the call to {calls}?", { calls: formatPhone(call.calls) })}
        message={t("This cannot be undone.")}
        success={t("Call cancelled")}
        onConfirm={() => api.delete(SCHEDULED_CALL, { path: { tenant, id: call.id ?? "" } })}
      >
        {t("Cancel call")}
      </ConfirmButton>
    </Group>
  );
  return (
    <Page
      title={t("Scheduled calls")}
      description={t("Wake-up calls, callbacks and faxes that are waiting to be placed.")}
      actions={add}
    >
      <DataTable
        list="/v1/tenants/{tenant}/appointments"
        label={t("Scheduled calls")}
        rowKey={({ id }) => id}
        search={t("Number")}
        defaultSort="at"
        columns={[
          { header: t("Number"), sort: "calls", cell: ({ calls }) => formatPhone(calls) },
          { header: t("Time"), sort: "at", cell: (call) => <When call={call} /> },
          { header: t("On answer"), cell: (call) => purposeLabel(call, names) },
          { header: t("Calling extension"), secondary: true, cell: ({ by }) => by },
          { header: "", cell: buttons },
        ]}
        empty={{
          icon: CalendarClock,
          title: t("No calls are scheduled"),
          description: t("A scheduled call rings a number at a set time, and connects it on answer."),
        }}
      />
      {edited && <ScheduleDialog call={edited} onClose={() => setEdited(undefined)} />}
    </Page>
  );
}
