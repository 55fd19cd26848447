// The tenant's call flows, with the numbers that lead to each.

import { Alert, Button, Group } from "@mantine/core";
import { Plus, Workflow } from "lucide-react";
import { useState } from "react";
import { type Schemas, useMay, useTenant } from "../api";
import { t } from "../i18n";
import { DataTable, NO_VALUE, Page, StatusBadge, tenantPath, TextLink } from "../kit";
import { labelOf } from "../kit/names";
import { describe } from "../pbx/routing/destination";
import { KindIcon } from "./editor/KindIcon";
import { listDrafts } from "./editor/storage";
import { NewFlowDialog } from "./list/NewFlowDialog";
import { kindOf } from "./model/catalogue";
import { fromStored, orderedSteps } from "./model/flow";
import { SAVE, useNumbersByFlow } from "./queries";

const ICONS_MAX = 6;

function Steps({ flow }: { flow: Schemas["Callflow"] }) {
  const steps = orderedSteps(fromStored(flow));
  const kinds = [...new Set(steps.map(([, step]) => kindOf(step)))];
  return (
    <Group gap={4} wrap="nowrap">
      <span style={{ minWidth: 68 }}>
        {t("{count, plural, one {# step} other {# steps}}", { count: steps.length })}
      </span>
      {kinds.slice(0, ICONS_MAX).map((kind) => (
        <Group key={kind.label} title={kind.label}>
          <KindIcon kind={kind} size={24} />
        </Group>
      ))}
    </Group>
  );
}

function Name({ flow }: { flow: Schemas["Callflow"] }) {
  const { noun, href } = describe(useTenant(), { flow: flow.name ?? "" }, [flow]);
  const hasOwnPage = href.split("/")[3] !== "flows";
  return (
    <Group gap="xs" component="span">
      {labelOf(flow)}
      {hasOwnPage && <StatusBadge>{noun}</StatusBadge>}
      {Boolean(flow.last_error) && <StatusBadge tone="bad">{t("Stream failed")}</StatusBadge>}
    </Group>
  );
}

function Drafts({ tenant }: { tenant: string }) {
  const [drafts] = useState(() => listDrafts(tenant));
  if (drafts.length === 0) return null;
  return (
    <Alert role="status" title={t("Unsaved drafts in this browser")}>
      <Group gap="md">
        {drafts.map(({ flow: { name, display_name } }) => (
          <TextLink key={name} href={tenantPath(tenant, "flows", name)}>
            {display_name || name}
          </TextLink>
        ))}
      </Group>
    </Alert>
  );
}

export default function FlowList() {
  const tenant = useTenant();
  const mayEdit = useMay()(SAVE);
  const numbers = useNumbersByFlow(tenant);
  const [isAdding, setAdding] = useState(false);
  const add = (label: string) =>
    mayEdit && (
      <Button leftSection={<Plus size={16} />} onClick={() => setAdding(true)}>
        {label}
      </Button>
    );
  return (
    <Page
      title={t("Call flows")}
      description={t("A call flow routes incoming calls through business hours, IVR menus, ring groups and voicemail.")}
      actions={add(t("Add call flow"))}
    >
      {mayEdit && <Drafts tenant={tenant} />}
      <DataTable
        list="/v1/tenants/{tenant}/flows"
        label={t("Call flows")}
        search={t("Name")}
        defaultSort="name"
        csv={["name", "start"]}
        rowKey={({ name = "" }) => name}
        rowHref={({ name }) => tenantPath(tenant, "flows", name)}
        columns={[
          { header: t("Name"), sort: "name", cell: (flow) => <Name flow={flow} /> },
          { header: t("Numbers"), cell: ({ name = "" }) => numbers.get(name)?.join(", ") ?? NO_VALUE },
          { header: t("Steps"), secondary: true, cell: (flow) => <Steps flow={flow} /> },
        ]}
        empty={{
          icon: Workflow,
          title: t("No call flows yet"),
          description: mayEdit ? t("Build an IVR in the visual editor.") : t("An administrator can add one."),
          action: add(t("Start from a template")),
        }}
      />
      {isAdding && <NewFlowDialog onClose={() => setAdding(false)} />}
    </Page>
  );
}
