import { Button } from "@mantine/core";
import { useLocalStorage } from "@mantine/hooks";
import type { ReactNode } from "react";
import { useTenant } from "../api";
import { t } from "../i18n";
import { LinkButton, Section, tenantPath } from "../kit";
import { progressText, useProgress } from "./progress";

function Invitation({ onHide }: { onHide: () => void }): ReactNode {
  const [tenant, progress] = [useTenant(), useProgress()];
  if (!progress || Object.values(progress).every(Boolean)) return null;
  const actions = (
    <>
      <Button variant="default" onClick={onHide}>
        {t("Hide")}
      </Button>
      <LinkButton href={tenantPath(tenant, "setup")}>
        {t("Guided set-up")}
      </LinkButton>
    </>
  );
  return <Section title={t("Set up your phone system")} description={progressText(progress)} actions={actions} />;
}

/** Leads an administrator to the guided set-up, until it is complete or dismissed in this browser. */
export default function SetupCard(): ReactNode {
  const [isHidden, setHidden] = useLocalStorage({ key: `setup-hidden/${useTenant()}`, getInitialValueInEffect: false });
  return isHidden ? null : <Invitation onHide={() => setHidden("yes")} />;
}
