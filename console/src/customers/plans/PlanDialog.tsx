import { Divider } from "@mantine/core";
import { api, useCurrent } from "../../api";
import { t } from "../../i18n";
import { FieldRow, FormDialog, MoneyField, MultiSelectField, NumberField, PickerField, TextField } from "../../kit";
import { SelectField, SwitchField, useForm } from "../../kit";
import { CLASS_OPTIONS, type Plan, amountErrors, nameError, useOffers } from "../account";
import { ChargedFields } from "../contract/ChargedFields";
import { DatedPrices, datedPriceErrors, inDateOrder } from "../contract/DatedPrices";
import { BundleFields, TermFields, termErrors } from "../contract/TermFields";
import { useOwnPrefix } from "../ownPrefix";
import { FEATURES } from "../planFeatures";

export const FREE_CLASSES = [...CLASS_OPTIONS, { value: "stream", label: t("Audio streams") }];

export const NEW_PLAN: Plan = { free_classes: ["domestic"] };

function toBody(values: Plan, saved: Plan): Plan {
  // The server keeps a term that is omitted, so an emptied one is sent as 0.
  const months = values.minimum_months ?? (saved.minimum_months ? 0 : undefined);
  const days = values.notice_days ?? (typeof saved.notice_days === "number" ? -1 : undefined);
  return { ...values, minimum_months: months, notice_days: days, prices: inDateOrder(values.prices) };
}

export function PlanDialog({ plan, onClose }: { plan: Plan; onClose: () => void }) {
  const isNew = plan.name === undefined;
  const prefix = useOwnPrefix();
  const saved = useCurrent("/v1/plans/{key}", { key: plan.name }, plan);
  const form = useForm({
    initial: saved,
    validate: (values) => ({
      name: isNew && nameError(values.name),
      ...amountErrors(values, "monthly", "per_extension", "reseller_monthly", "reseller_per_extension"),
      ...datedPriceErrors(values),
      ...termErrors(values),
    }),
    onSubmit: (values) => {
      const name = `${isNew ? prefix : ""}${values.name ?? ""}`;
      const body = { ...toBody(values, saved), name };
      return (isNew ? api.create : api.put)("/v1/plans/{key}", { path: { key: name }, body });
    },
    effect: isNew ? undefined : (values) => ({ url: `/v1/plans/${plan.name}`, body: toBody(values, saved) }),
    success: t("Plan saved"),
    onSuccess: onClose,
  });
  const { currency, base } = form.values;
  const bases = useOffers(currency).plans.filter((one) => !one.reseller);
  const isResold = Boolean(prefix || plan.reseller);
  const included = bases.find((one) => one.name === base)?.features ?? [];
  return (
    <FormDialog
      needs="PUT /v1/plans/{key}"
      form={form}
      history={{ kind: "plan", key: plan.name }}
      size="lg"
      title={isNew ? t("Add plan") : t("Plan {title}", { title: plan.title || plan.name })}
      onClose={onClose}
    >
      <FieldRow>
        <TextField
          name="name"
          label={t("Name")}
          placeholder={t("business")}
          disabled={!isNew}
          required
          data-autofocus
        />
        <PickerField name="currency" kind="currency" label={t("Currency")} required />
        <MoneyField name="monthly" label={t("Monthly fee")} currency={currency} required />
        <NumberField name="free_minutes" label={t("Free minutes per month")} placeholder={t("None")} />
        <NumberField name="included_extensions" label={t("Included extensions")} placeholder={t("None")} />
        <MoneyField name="per_extension" label={t("Price per further extension")} currency={currency} />
      </FieldRow>
      <ChargedFields />
      <TermFields />
      <MultiSelectField name="free_classes" label={t("Free minutes apply to")} options={FREE_CLASSES} />
      {isResold && (
        <SelectField
          name="base"
          label={t("Base plan")}
          description={t("The provider charges this plan's wholesale prices for each customer, and all calls.")}
          placeholder={t("None")}
          options={bases.map(({ name = "", title }) => ({ value: name, label: title || name }))}
          clearable
        />
      )}
      <MultiSelectField
        name="features"
        label={t("Paid features")}
        description={
          isResold
            ? t("Only features of the base plan can be included.")
            : t("Once any plan lists a feature, every customer without such a plan loses that feature.")
        }
        options={isResold ? FEATURES.filter(({ value }) => included.includes(value)) : FEATURES}
      />
      <BundleFields />
      <DatedPrices currency={currency} />
      <Divider label={t("Shop")} labelPosition="left" />
      <SwitchField
        name="public"
        label={t("Customers can choose this plan")}
        description={t("The plan appears in the shop and on sign-up pages.")}
      />
      <FieldRow>
        <TextField name="title" label={t("Title")} placeholder={form.values.name} />
        <TextField name="description" label={t("Description")} placeholder={t("For teams of up to 20")} />
      </FieldRow>
      {!prefix && (
        <>
          <Divider label={t("Prices for resellers, per customer")} labelPosition="left" />
          <FieldRow>
            <MoneyField name="reseller_monthly" label={t("Wholesale per month")} currency={currency} />
            <MoneyField
              name="reseller_per_extension"
              label={t("Wholesale per further extension")}
              currency={currency}
            />
          </FieldRow>
        </>
      )}
    </FormDialog>
  );
}
