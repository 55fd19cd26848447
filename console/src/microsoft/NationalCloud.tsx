import { Accordion, Stack } from "@mantine/core";
import type { ReactNode } from "react";
import { t } from "../i18n";

/** The fields that only a national or government cloud needs. They are folded away unless they are in use. */
export function NationalCloud({ isUsed, children }: { isUsed?: boolean; children: ReactNode }) {
  return (
    <Accordion variant="contained" defaultValue={isUsed ? "cloud" : null}>
      <Accordion.Item value="cloud">
        <Accordion.Control fz="sm">{t("Advanced: national cloud")}</Accordion.Control>
        <Accordion.Panel>
          <Stack>{children}</Stack>
        </Accordion.Panel>
      </Accordion.Item>
    </Accordion>
  );
}
