// A paging group's bells are the repeating calls to its numbers.

import { Button, Group, Text } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { type Schemas, api, useAll, useMay, useTenant } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, Section, SimpleTable } from "../../kit";
import { useNames } from "../../kit/names";
import { describeTimes } from "../calendar/TimesInput";
import { useTimeZone } from "../calendar/useTimeZone";
import { AddShared } from "../hours/SharedSections";
import { isDid } from "../routing/destination";
import { numbersOf, useNumbers } from "../routing/numbers";
import { SCHEDULED_CALL, type ScheduledCall, nextText, purposeLabel } from "../scheduled/scheduledCall";
import { BellDialog } from "./BellDialog";

export function Bells({ room }: { room: Schemas["Room"] }): ReactNode {
  const [tenant, names, { zone }, may] = [useTenant(), useNames(), useTimeZone(), useMay()];
  const [edited, setEdited] = useState<ScheduledCall>();
  const all = useNumbers().data;
  const numbers = numbersOf(all, { room: room.name ?? "" });
  const number = numbers.find((one) => !isDid(one));
  const scheduled = useAll("/v1/tenants/{tenant}/appointments", { path: { tenant } }).data ?? [];
  const bells = scheduled.filter(({ calls = "", repeats }) => repeats && numbers.includes(calls));
  const mayEdit = may(`PUT ${SCHEDULED_CALL}`) && may("PUT /v1/tenants/{tenant}/rooms/{key}");
  const buttons = (bell: ScheduledCall): ReactNode => (
    <Group gap="xs" justify="flex-end">
      <Button size="xs" variant="default" onClick={() => setEdited(bell)}>
        {t("Edit")}
      </Button>
      <ConfirmButton
        size="xs"
        title={t("Delete this bell?")}
        message={describeTimes(bell.repeats?.times)}
        success={t("Bell deleted")}
        onConfirm={() => api.delete(SCHEDULED_CALL, { path: { tenant, id: bell.id ?? "" } })}
      >
        {t("Delete")}
      </ConfirmButton>
    </Group>
  );
  const add = mayEdit && number && <AddShared onClick={() => setEdited({ calls: number })}>{t("Add bell")}</AddShared>;
  return (
    <Section
      title={t("Bells")}
      description={t("Play a chime or a message on these phones at set times.")}
      actions={add}
    >
      {all && !number && <Text size="sm">{t("Bells need an internal number. Assign one below.")}</Text>}
      {bells.length > 0 && (
        <SimpleTable<ScheduledCall>
          label={t("Bells")}
          rows={bells}
          rowKey={({ id }) => id}
          columns={[
            { header: t("Times"), cell: ({ repeats }) => describeTimes(repeats?.times) },
            { header: t("Audio"), cell: (bell) => purposeLabel(bell, names) },
            { header: t("Next time"), secondary: true, cell: (bell) => nextText(bell, zone) },
            mayEdit && { header: "", cell: buttons },
          ]}
        />
      )}
      {edited && <BellDialog room={room} bell={edited} onClose={() => setEdited(undefined)} />}
    </Section>
  );
}
