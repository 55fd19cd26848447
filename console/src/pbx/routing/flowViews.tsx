// Shared by the pages of ring groups and business hours, as views of call flows.

import { TextInput } from "@mantine/core";
import { Search, SearchX, Workflow } from "lucide-react";
import type { ReactNode } from "react";
import { type Schemas, useAll, useGet, useTenant } from "../../api";
import { t, uncapitalize } from "../../i18n";
import {
  type Column,
  EmptyState,
  type EmptyStateProps,
  LinkButton,
  Loaded,
  SimpleTable,
  matchesSearch,
} from "../../kit";
import { formatPhone, tenantPath, useUrlState } from "../../kit";
import type { Flow } from "./destination";
import { numbersOf, useNumbers } from "./numbers";
import { type Routed, RoutedPage, useEditedStep, useSavedName } from "./RoutedPage";

export interface FlowType extends Routed {
  /** Whether a flow has this type's shape, or its `step` has. */
  matches: (flow: Flow, step?: string) => boolean;
  blank: Flow;
}

export interface FlowProps {
  flow: Flow;
  numbers: Schemas["Number"][];
  /** The step to edit, if it is not the flow's first of its kind. */
  step?: string;
}

export function FlowPage({ type, children }: { type: FlowType; children: (props: FlowProps) => ReactNode }) {
  const [tenant, name] = [useTenant(), useSavedName()];
  const saved = useGet("/v1/tenants/{tenant}/flows/{key}", {
    path: { tenant, key: name ?? "" },
    enabled: Boolean(name),
  });
  const [numbers, step] = [useNumbers(), useEditedStep()];
  const show = (flow: Flow) =>
    type.matches(flow, step) ? (
      <Loaded query={numbers}>{(all) => children({ flow, numbers: all, step })}</Loaded>
    ) : (
      <EmptyState
        icon={Workflow}
        title={t("This call flow starts with another step")}
        description={t("Open it as a call flow.")}
      />
    );
  const editor = (
    <LinkButton href={tenantPath(tenant, "flows", name)} variant="default" leftSection={<Workflow size={15} />}>
      {t("Open as call flow")}
    </LinkButton>
  );
  return (
    <RoutedPage type={type} actions={editor}>
      {name ? <Loaded query={saved}>{show}</Loaded> : show(type.blank)}
    </RoutedPage>
  );
}

interface TableProps {
  type: FlowType;
  columns: Column<FlowProps>[];
  empty: EmptyStateProps;
}

/** The server cannot filter flows by shape, so the table reads all of them and searches in the browser. */
export function FlowTable({ type, columns, empty }: TableProps) {
  const tenant = useTenant();
  const flows = useAll("/v1/tenants/{tenant}/flows", { path: { tenant } });
  const numbers = useNumbers().data ?? [];
  const [search, setSearch] = useUrlState("q");
  const numbersText = (flow: Flow) =>
    numbersOf(numbers, { flow: flow.name ?? "" })
      .map(formatPhone)
      .join(", ");
  const isFound = (flow: Flow) => matchesSearch(`${flow.display_name || flow.name}, ${numbersText(flow)}`, search);
  const searchBox = (
    <TextInput
      type="search"
      maw={340}
      aria-label={t("Search {label}", { label: uncapitalize(type.title) })}
      placeholder={t("Name or number")}
      leftSection={<Search size={15} />}
      value={search}
      onChange={(event) => setSearch(event.currentTarget.value)}
    />
  );
  const table = (all: Flow[]) => (
    <SimpleTable<FlowProps>
      label={type.title}
      toolbar={all.length > 0 && searchBox}
      rows={all.filter(isFound).map((flow) => ({ flow, numbers }))}
      rowKey={({ flow }) => flow.name}
      rowHref={({ flow }) => tenantPath(tenant, type.page, flow.name)}
      columns={[
        { header: t("Name"), cell: ({ flow }) => flow.display_name || flow.name },
        { header: t("Numbers"), cell: ({ flow }) => numbersText(flow) },
        ...columns,
      ]}
      empty={all.length > 0 ? { icon: SearchX, title: t("No matches") } : empty}
    />
  );
  return <Loaded query={flows}>{(all) => table(all.filter((flow) => type.matches(flow)))}</Loaded>;
}
