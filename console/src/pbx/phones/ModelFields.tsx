import { Autocomplete, Select } from "@mantine/core";
import { Suspense, lazy } from "react";
import { useAll, useMay } from "../../api";
import { t } from "../../i18n";
import { FieldRow, useField } from "../../kit";
import { VENDORS, VENDOR_OPTIONS } from "./models";

const ModelTests = lazy(() => import("../../phone-tests/ModelTests"));

/** The `vendor` and `model` of the surrounding form. A model that is not suggested can be typed. */
export function ModelFields({ required }: { required?: boolean }) {
  const vendor = useField<string>("vendor", { label: t("Vendor"), required });
  const model = useField<string>("model", { label: t("Model"), required });
  const inUse = useAll("/v1/phone-models", { enabled: useMay()("GET /v1/phone-models"), live: false }).data ?? [];
  const models = [
    ...Object.keys(VENDORS[vendor.value ?? ""]?.models ?? {}),
    ...inUse.filter((one) => one.vendor === vendor.value).map((one) => one.model),
  ];
  const unknown = vendor.value && !VENDORS[vendor.value] ? [vendor.value] : [];
  const chooseVendor = (next: string | null) => {
    vendor.onChange(next ?? undefined);
    model.onChange(undefined);
  };
  return (
    <>
      <FieldRow>
        <Select
          label={t("Vendor")}
          placeholder={t("Choose a vendor")}
          required={required}
          clearable={!required}
          allowDeselect={false}
          data={[...VENDOR_OPTIONS, ...unknown]}
          error={vendor.error}
          value={vendor.value ?? null}
          onChange={chooseVendor}
        />
        <Autocomplete
          label={t("Model")}
          placeholder={t("Choose or type a model")}
          required={required}
          data={[...new Set(models)].map((name) => name.toUpperCase())}
          error={model.error}
          value={model.value?.toUpperCase() ?? ""}
          onChange={(next) => model.onChange(next.toLowerCase() || undefined)}
        />
      </FieldRow>
      {vendor.value && model.value && (
        <Suspense>
          <ModelTests vendor={vendor.value} model={model.value} />
        </Suspense>
      )}
    </>
  );
}
