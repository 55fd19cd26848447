import { Alert, Select } from "@mantine/core";
import { type ReactNode, useContext } from "react";
import { t } from "../../i18n";
import { setUrlParams } from "../../kit";
import type { FlowProps } from "../routing/flowViews";
import { InPlaceContext } from "../routing/inPlace";
import { menuStep, menuSteps } from "./menu";

/** Says that a menu is only a part of its call flow, and switches between the flow's menus. */
export function MenuChoice(saved: FlowProps): ReactNode {
  if (useContext(InPlaceContext)) return null;
  const [steps, shown] = [menuSteps(saved.flow), menuStep(saved)];
  const choose = (step: string | null): void => setUrlParams({ step: step === steps[0] ? null : step });
  return (
    <>
      {shown !== saved.flow.start && (
        <Alert role="note">
          {t("This menu is one step of a call flow. The name, the numbers and “Delete” apply to the whole flow.")}
        </Alert>
      )}
      {steps.length > 1 && <Select label={t("IVR menu")} maw={260} data={steps} value={shown} onChange={choose} />}
    </>
  );
}
