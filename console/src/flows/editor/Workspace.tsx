// Arranges the editor: palette, canvas and side panel, or on a narrow screen a list and one panel at a time.

import { Card } from "@mantine/core";
import { useMediaQuery } from "@mantine/hooks";
import { Suspense, useEffect, useMemo, useState } from "react";
import { t } from "../../i18n";
import { Loading, Page, StatusBadge, tenantPath } from "../../kit";
import { labelOf } from "../../kit/names";
import { type Flow, own } from "../model/flow";
import type { Visit } from "../model/transcript";
import { useNumbersByFlow } from "../queries";
import classes from "./editor.module.css";
import { Canvas, preload, Review, Simulation, StepPanel } from "./onDemand";
import { Overview } from "./Overview";
import { Palette } from "./Palette";
import type { Script } from "./Simulation";
import { StepList } from "./StepList";
import { Toolbar } from "./Toolbar";
import { useEditor } from "./useEditor";

function SaveState() {
  const { isDirty, isReadOnly, base } = useEditor();
  if (isReadOnly) return <StatusBadge tone="neutral">{t("Read-only")}</StatusBadge>;
  if (!isDirty) return <StatusBadge tone="good">{t("Saved")}</StatusBadge>;
  return <StatusBadge tone="warning">{base ? t("Unsaved changes") : t("Draft")}</StatusBadge>;
}

export function Workspace() {
  const { tenant, flow, selected, opened, actions, isReadOnly } = useEditor();
  const isWide = useMediaQuery("(min-width: 64em)", true, { getInitialValueInEffect: false });
  const numbersByFlow = useNumbersByFlow(tenant);
  const numbers = useMemo(() => numbersByFlow.get(flow.name) ?? [], [numbersByFlow, flow.name]);
  const [isSimulating, setSimulating] = useState(false);
  const [isExpanded, setExpanded] = useState(false);
  const [isReviewing, setReviewing] = useState(false);
  const [script, setScript] = useState<Script>({});
  const [result, setResult] = useState<{ flow: Flow; visits?: Visit[] }>();
  useEffect(preload, []);
  // An edit outdates the simulated path.
  const visits = isSimulating && result?.flow === flow ? result.visits : undefined;
  const show = (step: string | undefined, simulates: boolean) => {
    actions.select(step);
    setSimulating(simulates);
    setReviewing(false);
  };

  const step = own(flow.steps, selected ?? "");
  const simulation = isSimulating && (
    <Simulation
      {...{ script, visits }}
      onScript={setScript}
      onResult={(found) => setResult({ flow, visits: found })}
      onClose={() => setSimulating(false)}
    />
  );
  const detail = selected && step ? <StepPanel name={selected} step={step} /> : simulation;
  const panel = <Suspense>{detail || <Overview numbers={numbers} />}</Suspense>;
  const toolbar = !isReadOnly && (
    <Toolbar
      numbers={numbers}
      onProblems={() => show(undefined, false)}
      onSimulate={() => show(undefined, true)}
      onReview={() => setReviewing(true)}
    />
  );
  const breadcrumbs = [{ label: t("Call flows"), href: tenantPath(tenant, "flows") }];
  const page = (
    <Page title={labelOf(flow)} width="full" breadcrumbs={breadcrumbs} badge={<SaveState />} actions={toolbar}>
      {isWide ? (
        <div className={classes.workspace}>
          {!isReadOnly && <Palette onPick={(kind) => actions.add(kind)} />}
          <Suspense fallback={<Loading />}>
            <Canvas {...{ numbers, visits, isExpanded }} onExpand={() => setExpanded(!isExpanded)} />
          </Suspense>
          <div key={opened} className={classes.side}>
            {panel}
          </div>
        </div>
      ) : (
        <>
          {!detail && <StepList />}
          <Card key={opened} padding={0}>
            {panel}
          </Card>
        </>
      )}
      <Suspense>
        {isReviewing && <Review onOpenStep={(name) => show(name, false)} onClose={() => setReviewing(false)} />}
      </Suspense>
    </Page>
  );
  return <div className={isWide && isExpanded ? classes.expanded : undefined}>{page}</div>;
}
