import { TextInput } from "@mantine/core";
import { Search, SearchX, UsersRound } from "lucide-react";
import { type Schemas, useAll, useTenant } from "../../api";
import { t, uncapitalize } from "../../i18n";
import { Loaded, Page, SimpleTable, formatPhone, matchesSearch, tenantPath, useUrlState } from "../../kit";
import { labelOf, useNames } from "../../kit/names";
import { FeatureHint } from "../../shop/features";
import { type Branch, branchLabel } from "../routing/branch";
import { type Destination, type Flow, isRingGroup } from "../routing/destination";
import { numbersOf, useNumbers } from "../routing/numbers";
import { AddButton } from "../routing/RoutedPage";
import { STRATEGIES as FLOW_STRATEGIES, readGroup } from "./flowGroup";
import { RING_GROUP, type RingGroup, STRATEGIES, toBranch } from "./ringGroup";

const MEMBERS_SHOWN = 6;

interface Row {
  name: string;
  href: string;
  to: Destination;
  members: string[];
  strategy: string;
  unanswered: Branch;
}

/** The groups, and the call flows that start by ringing extensions. */
function toRows(tenant: string, groups: RingGroup[], flows: Flow[], numbers: Schemas["Number"][]): Row[] {
  const own = groups.map(({ name = "", display_name, members = [], strategy = "at_once", overflow }) => ({
    name: display_name || name,
    href: tenantPath(tenant, "ring-groups", name),
    to: { ring_group: name },
    members: members.map(({ to = "" }) => to),
    strategy: STRATEGIES[strategy],
    unanswered: toBranch(overflow),
  }));
  const others = flows.filter(isRingGroup).map((flow) => {
    const [name, { members, strategy, unanswered }] = [flow.name ?? "", readGroup({ flow, numbers })];
    const href = tenantPath(tenant, groups.some((group) => group.name === name) ? "flows" : "ring-groups", name);
    return { name: labelOf(flow), href, to: { flow: name }, members, strategy: FLOW_STRATEGIES[strategy], unanswered };
  });
  return [...own, ...others].sort((a, b) => a.name.localeCompare(b.name));
}

function membersText({ members }: Row): string {
  const shown = members.slice(0, MEMBERS_SHOWN).map(formatPhone);
  return [...shown, ...(members.length > MEMBERS_SHOWN ? ["…"] : [])].join(", ");
}

function GroupTable({ rows, numbers }: { rows: Row[]; numbers: Schemas["Number"][] }) {
  const names = useNames();
  const [search, setSearch] = useUrlState("q");
  const numbersText = ({ to }: Row) => numbersOf(numbers, to).map(formatPhone).join(", ");
  const isFound = (row: Row) => matchesSearch(`${row.name}, ${numbersText(row)}`, search);
  const searchBox = (
    <TextInput
      type="search"
      maw={340}
      aria-label={t("Search {label}", { label: uncapitalize(RING_GROUP.title) })}
      placeholder={t("Name or number")}
      leftSection={<Search size={15} />}
      value={search}
      onChange={(event) => setSearch(event.currentTarget.value)}
    />
  );
  const none = {
    icon: UsersRound,
    title: t("No ring groups yet"),
    description: t("Add a group to ring a team's phones together or in turn, with voicemail if nobody answers."),
  };
  return (
    <SimpleTable<Row>
      label={RING_GROUP.title}
      toolbar={rows.length > 0 && searchBox}
      rows={rows.filter(isFound)}
      rowKey={({ href }) => href}
      rowHref={({ href }) => href}
      columns={[
        { header: t("Name"), cell: ({ name }) => name },
        { header: t("Numbers"), cell: numbersText },
        { header: t("Members"), cell: membersText },
        { header: t("Strategy"), secondary: true, cell: ({ strategy }) => strategy },
        { header: t("If nobody answers"), secondary: true, cell: ({ unanswered }) => branchLabel(unanswered, names) },
      ]}
      empty={rows.length > 0 ? { icon: SearchX, title: t("No matches") } : none}
    />
  );
}

export default function RingGroupList() {
  const tenant = useTenant();
  const groups = useAll("/v1/tenants/{tenant}/ring-groups", { path: { tenant } });
  const flows = useAll("/v1/tenants/{tenant}/flows", { path: { tenant } });
  const numbers = useNumbers().data ?? [];
  return (
    <Page
      title={t("Ring groups")}
      description={t("One number rings several extensions.")}
      actions={<AddButton type={RING_GROUP} />}
    >
      <FeatureHint feature="dial" subject={t("Ring groups")} />
      <Loaded query={groups}>
        {(own) => (
          <Loaded query={flows}>
            {(all) => <GroupTable rows={toRows(tenant, own, all, numbers)} numbers={numbers} />}
          </Loaded>
        )}
      </Loaded>
    </Page>
  );
}
