import { Hash } from "lucide-react";
import { type Schemas, api, useMay } from "../../api";
import { ConfirmButton, DataTable, LinkButton, Page, PageTabs, StatusBadge, TextLink, type Tone } from "../../kit";
import { formatDate, formatMoney, formatPhone, tenantPath } from "../../kit";
import { tenantName } from "../../kit/names";
import { May } from "../../kit/rights";
import { stateOptions } from "../../shop/states";
import { SetupSteps } from "../SetupSteps";
import { InventoryReport } from "./InventoryReport";
import { Ranges } from "./Ranges";

type Entry = Schemas["InventoryNumberView"];

const STATES: Record<Entry["state"], [label: string, tone: Tone]> = {
  available: ["Available", "neutral"],
  reserved: ["Reserved", "info"],
  in_service: ["In service", "good"],
  porting_in: ["Porting in", "info"],
  porting_out: ["Porting out", "warning"],
  aging: ["Ageing", "warning"],
  ported_out: ["Ported out", "neutral"],
};

function stateOf({ state, aging_until: until }: Entry) {
  const [label, tone] = STATES[state];
  return <StatusBadge tone={tone}>{until ? `${label} until ${formatDate(until)}` : label}</StatusBadge>;
}

function customerOf({ tenant, state, number }: Entry) {
  if (!tenant) return undefined;
  const page = state === "in_service" ? ["numbers", number] : state.startsWith("port") ? ["port-orders"] : ["orders"];
  return <TextLink href={tenantPath(tenant, ...page)}>{tenantName(tenant)}</TextLink>;
}

const endAging = ({ number, state, range }: Entry) =>
  state === "aging" && (
    <ConfirmButton
      needs="POST /v1/inventory/{number}/end-aging"
      size="xs"
      title={`End the ageing of ${formatPhone(number)}?`}
      message={
        range
          ? "Any customer can then order the number, and may get calls that are meant for its former customer."
          : "The number leaves your inventory and goes back to its supplier. This cannot be undone."
      }
      success="Ageing ended"
      onConfirm={() => api.post("/v1/inventory/{number}/end-aging", { path: { number } })}
    >
      End ageing
    </ConfirmButton>
  );

const Numbers = () => (
  <DataTable
    list="/v1/inventory"
    label="Numbers"
    search="Number or customer"
    filters={[{ field: "state", label: "State", options: stateOptions(STATES), isParameter: true }]}
    rowKey={(entry) => entry.number}
    columns={[
      { header: "Number", cell: (entry) => formatPhone(entry.number) },
      { header: "State", cell: stateOf },
      { header: "Customer", cell: customerOf },
      { header: "Range", secondary: true, cell: (entry) => entry.range },
      { header: "Supplier", secondary: true, cell: (entry) => entry.supplier },
      { header: "Since", secondary: true, cell: (entry) => formatDate(entry.since) },
      {
        header: "Monthly cost",
        align: "right",
        secondary: true,
        cell: (one) => formatMoney(one.monthly_cost, one.currency),
      },
      { header: "", cell: endAging },
    ]}
    empty={{
      icon: Hash,
      title: "No numbers yet",
      description:
        "Add a range of your own numbers. Numbers that customers buy from a supplier or port in also appear here.",
      action: (
        <May to="GET /v1/number-ranges">
          <LinkButton href="/inventory?tab=ranges">
            Go to ranges
          </LinkButton>
        </May>
      ),
    }}
  />
);

export default function Inventory() {
  const may = useMay();
  return (
    <Page title="Number inventory" description="All numbers that you hold, whether a customer has them or not.">
      <SetupSteps />
      <PageTabs
        tabs={[
          { value: "numbers", label: "Numbers", content: <Numbers /> },
          may("GET /v1/number-ranges") && { value: "ranges", label: "Ranges", content: <Ranges /> },
          may("GET /v1/reports/inventory") && {
            value: "report",
            label: "Cost and suppliers",
            content: <InventoryReport />,
          },
        ]}
      />
    </Page>
  );
}
