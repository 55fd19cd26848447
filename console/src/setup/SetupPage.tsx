// Leads a new tenant's administrator through the forms that a phone system needs.

import { Button, Group } from "@mantine/core";
import { type ReactNode, Suspense, lazy, useState } from "react";
import { useTenant } from "../api";
import { useEmergency } from "../emergency/queries";
import { t } from "../i18n";
import { LinkButton, Page, Section, StatusBadge, tenantPath } from "../kit";
import { NEW } from "../pbx/names";
import { PeopleButtons } from "../pbx/people/PeopleButtons";
import { MainNumber } from "./MainNumber";
import { type Progress, progressText, useProgress } from "./progress";

const GreetingDialog = lazy(() => import("../pbx/greetings/GreetingDialog"));

function PageButton({ parts, children }: { parts: string[]; children: string }): ReactNode {
  return (
    <LinkButton href={tenantPath(useTenant(), ...parts)} variant="default">
      {children}
    </LinkButton>
  );
}

function DialogButton({ label, dialog }: { label: string; dialog: (onClose: () => void) => ReactNode }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button variant="default" onClick={() => setOpen(true)}>
        {label}
      </Button>
      <Suspense>{isOpen && dialog(() => setOpen(false))}</Suspense>
    </>
  );
}

interface Step {
  key: keyof Progress;
  title: string;
  description: string;
  content: ReactNode;
}

function useSteps(): Step[] {
  const [tenant, main] = [useTenant(), useEmergency().data?.presented_number];
  return [
    {
      key: "people",
      title: t("People"),
      description: t("Give each colleague an extension."),
      content: (
        <Group>
          <PeopleButtons />
          <PageButton parts={["ring-groups", NEW]}>{t("Add ring group")}</PageButton>
        </Group>
      ),
    },
    {
      key: "hours",
      title: t("Business hours"),
      description: t("Say when you are open, who takes the calls then, and where they go when you are closed."),
      content: (
        <Group>
          <PageButton parts={["hours", NEW]}>{t("Add schedule")}</PageButton>
        </Group>
      ),
    },
    {
      key: "greeting",
      title: t("Greeting"),
      description: t("Record or upload what callers hear. Then choose it in your business hours or a call flow."),
      content: (
        <Group>
          <DialogButton label={t("Add greeting")} dialog={(onClose) => <GreetingDialog {...{ tenant, onClose }} />} />
        </Group>
      ),
    },
    {
      key: "number",
      title: t("Main number"),
      description: t("Choose the number that your calls show, and send its callers to your business hours."),
      content: <MainNumber />,
    },
    {
      key: "emergency",
      title: t("Emergency address"),
      description: t("Enter the address of your main number. With several sites, add a location for each."),
      content: (
        <Group>
          {main && <PageButton parts={["numbers", main]}>{t("Enter the address")}</PageButton>}
          <PageButton parts={["emergency"]}>{t("Emergency calls")}</PageButton>
        </Group>
      ),
    },
  ];
}

export default function SetupPage(): ReactNode {
  const [steps, progress] = [useSteps(), useProgress()];
  return (
    <Page width="narrow" title={t("Guided set-up")} description={progress && progressText(progress)}>
      {steps.map(({ key, title, description, content }, index) => (
        <Section
          key={key}
          title={`${index + 1}. ${title}`}
          description={description}
          actions={progress?.[key] && <StatusBadge tone="good">{t("Done")}</StatusBadge>}
        >
          {content}
        </Section>
      ))}
    </Page>
  );
}
