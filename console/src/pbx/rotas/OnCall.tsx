import { Button, Text } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { t } from "../../i18n";
import { Section, SimpleTable } from "../../kit";
import { useTimeZone } from "../calendar/useTimeZone";
import { type Rota, formatLocal, handoversOf, onCallOf, usePersonLabel } from "./rota";

const FIRST_SHOWN = 4;

/** The person on call and the coming handovers, by the saved rota. */
export function OnCall({ rota }: { rota: Rota }): ReactNode {
  const [labelOf, { note }, handovers] = [usePersonLabel(), useTimeZone(), handoversOf(rota)];
  const [showsAll, setShowsAll] = useState(false);
  return (
    <Section title={t("On call now")} description={note}>
      <Text size="xl" fw={600} role="status">
        {labelOf(onCallOf(rota))}
      </Text>
      {handovers.length > 0 ? (
        <SimpleTable
          label={t("Coming handovers")}
          rows={showsAll ? handovers : handovers.slice(0, FIRST_SHOWN)}
          rowKey={({ at }) => at}
          columns={[
            { header: t("Change of turn"), cell: ({ at }) => formatLocal(at) },
            { header: t("On call"), cell: ({ to }) => labelOf(to) },
          ]}
        />
      ) : (
        <Text size="sm">{t("There is no handover in the next four weeks.")}</Text>
      )}
      {!showsAll && handovers.length > FIRST_SHOWN && (
        <Button variant="default" size="xs" w="fit-content" onClick={() => setShowsAll(true)}>
          {t("Show later handovers")}
        </Button>
      )}
    </Section>
  );
}
