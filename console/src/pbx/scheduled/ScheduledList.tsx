import { Button, Group } from "@mantine/core";
import { CalendarClock, Plus } from "lucide-react";
import { useState } from "react";
import { api, useTenant } from "../../api";
import { ConfirmButton, DataTable, Page, formatDateTime } from "../../kit";
import { ScheduleDialog } from "./ScheduleDialog";
import { SCHEDULED_CALL, type ScheduledCall, isCallback, purposeLabel } from "./scheduledCall";

export default function ScheduledList() {
  const tenant = useTenant();
  const [edited, setEdited] = useState<ScheduledCall>();
  const add = (
    <Button leftSection={<Plus size={16} />} onClick={() => setEdited({})}>
      Schedule a call
    </Button>
  );
  const buttons = (call: ScheduledCall) => (
    <Group gap="xs" justify="flex-end">
      {!isCallback(call) && (
        <Button size="xs" variant="default" onClick={() => setEdited(call)}>
          Edit
        </Button>
      )}
      <ConfirmButton
        size="xs"
        title={`Cancel the call to ${call.calls}?`}
        message="This cannot be undone."
        success="Call cancelled"
        onConfirm={() => api.delete(SCHEDULED_CALL, { path: { tenant, id: call.id ?? "" } })}
      >
        Cancel call
      </ConfirmButton>
    </Group>
  );
  return (
    <Page
      title="Scheduled calls"
      description="Wake-up calls, callbacks and faxes that are waiting to be placed."
      actions={add}
    >
      <DataTable
        list="/v1/tenants/{tenant}/appointments"
        label="Scheduled calls"
        rowKey={({ id }) => id}
        search="Number"
        defaultSort="at"
        columns={[
          { header: "Number", sort: "calls", cell: ({ calls }) => calls },
          {
            header: "Time",
            sort: "at",
            cell: (call) => (isCallback(call) ? "When its turn comes" : formatDateTime(call.at)),
          },
          { header: "On answer", cell: purposeLabel },
          { header: "Calling extension", secondary: true, cell: ({ by }) => by },
          { header: "", cell: buttons },
        ]}
        empty={{
          icon: CalendarClock,
          title: "No calls are scheduled",
          description: "A scheduled call rings a number at a set time, and connects it on answer.",
        }}
      />
      {edited && <ScheduleDialog call={edited} onClose={() => setEdited(undefined)} />}
    </Page>
  );
}
