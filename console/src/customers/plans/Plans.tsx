import { Button } from "@mantine/core";
import { Package, Plus } from "lucide-react";
import { useState } from "react";
import { api, useGet } from "../../api";
import { SetupSteps } from "../../commerce/SetupSteps";
import { t } from "../../i18n";
import { type Column, ConfirmButton, DataTable, Loaded, Page, Section, SimpleTable, StatusBadge } from "../../kit";
import { formatDate, formatMoney, formatNumber, humanize } from "../../kit";
import { May } from "../../kit/rights";
import { Detail } from "../../shop/Detail";
import { advanceTextOf } from "../../shop/terms";
import { CLASS_OPTIONS, type Plan } from "../account";
import { withCurrentPrices } from "../contract/currentPrices";
import { useOwnPrefix } from "../ownPrefix";
import { FEATURES } from "../planFeatures";
import { NEW_PLAN, PlanDialog } from "./PlanDialog";

const labels = (options: { value: string; label: string }[], values: string[] = []) =>
  values.map((value) => options.find((one) => one.value === value)?.label ?? humanize(value)).join(", ");

function monthlyFee(plan: Plan) {
  const { monthly, prices, currency } = withCurrentPrices(plan);
  const next = prices?.find((price) => price.monthly);
  const [amount, date] = [formatMoney(next?.monthly, currency), formatDate(next?.from, "UTC")];
  return (
    <>
      {formatMoney(monthly, currency)}
      <Detail>{next && t("{amount} from {date}", { amount, date })}</Detail>
      <Detail>{advanceTextOf(plan)}</Detail>
    </>
  );
}

function extensionPrice(plan: Plan) {
  const { per_extension: price, included_extensions: included, currency } = withCurrentPrices(plan);
  return Number(price) > 0
    ? formatMoney(price, currency) + (included ? ` ${t("after {included}", { included })}` : "")
    : "";
}

const COLUMNS: Column<Plan>[] = [
  { header: t("Plan"), sort: "name", cell: (plan) => plan.title || plan.name },
  { header: t("Monthly fee"), sort: "monthly", align: "right", cell: monthlyFee },
  { header: t("Per extension"), align: "right", secondary: true, cell: extensionPrice },
  {
    header: t("Free minutes"),
    sort: "free_minutes",
    align: "right",
    cell: (plan) => formatNumber(plan.free_minutes || null),
  },
  {
    header: t("Included destinations"),
    secondary: true,
    cell: (plan) => (plan.free_minutes ? labels(CLASS_OPTIONS, plan.free_classes) : ""),
  },
  { header: t("Paid features"), secondary: true, cell: (plan) => labels(FEATURES, plan.features) },
  {
    header: t("Shop"),
    secondary: true,
    cell: (plan) => plan.public && <StatusBadge tone="good">{t("On sale")}</StatusBadge>,
  },
];

const DESCRIPTION = t("A plan has a monthly fee, and can include free minutes and paid features.");

function DeletePlan({ name = "", title }: Plan) {
  return (
    <ConfirmButton
      needs="DELETE /v1/plans/{key}"
      size="xs"
      title={t("Delete the plan {title}?", { title: title || name })}
      message={t("A plan can be deleted only while no customer has it.")}
      success={t("Plan deleted")}
      onConfirm={() => api.delete("/v1/plans/{key}", { path: { key: name } })}
    >
      {t("Delete")}
    </ConfirmButton>
  );
}

/** The provider's plans, as a reseller sees them. */
function OfferedPlans() {
  const empty = {
    icon: Package,
    title: t("No plans yet"),
    description: t("Your provider has no plan in your currency."),
  };
  return (
    <Section
      title={t("Your provider's plans")}
      description={t("Assign them as they are, or use one as the base of your own.")}
    >
      <Loaded query={useGet("/v1/offers")}>
        {({ plans }) => (
          <SimpleTable
            label={t("Your provider's plans")}
            rows={plans.filter((one) => !one.reseller)}
            rowKey={(one) => one.name}
            columns={COLUMNS}
            empty={empty}
          />
        )}
      </Loaded>
    </Section>
  );
}

export default function Plans() {
  const isReseller = useOwnPrefix() !== "";
  const [open, setOpen] = useState<Plan>();
  const add = (
    <May to="PUT /v1/plans/{key}">
      <Button leftSection={<Plus size={16} />} onClick={() => setOpen(NEW_PLAN)}>
        {t("Add plan")}
      </Button>
    </May>
  );
  return (
    <Page title={t("Plans")} description={DESCRIPTION} actions={add}>
      {!isReseller && <SetupSteps />}
      <DataTable
        list="/v1/plans"
        label={t("Plans")}
        defaultSort="name"
        rowKey={(plan) => plan.name}
        onRowClick={setOpen}
        columns={[...COLUMNS, { header: "", cell: (plan) => <DeletePlan name={plan.name} title={plan.title} /> }]}
        empty={{
          icon: Package,
          title: t("No plans yet"),
          description: t("Without a plan, a customer pays only for calls."),
        }}
      />
      {isReseller && <OfferedPlans />}
      {open && <PlanDialog plan={open} onClose={() => setOpen(undefined)} />}
    </Page>
  );
}
