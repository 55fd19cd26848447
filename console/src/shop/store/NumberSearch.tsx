import { Text } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { type Schemas, errorText, useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { useField, useUrlState } from "../../kit";
import { NumberPicker, numberQuery } from "../NumberPicker";

export type Offer = Schemas["AvailableNumberView"];

/** A search can reach the suppliers, so it waits until the typing pauses. */
const SEARCH_DELAY_MS = 400;

/** The `offer` of the surrounding form. */
export function NumberSearch() {
  const [search, onSearch] = useUrlState("search");
  const [settled] = useDebouncedValue(search, SEARCH_DELAY_MS);
  const { value, error, onChange } = useField<Offer>("offer");
  const found = useGet("/v1/tenants/{tenant}/available-numbers", {
    path: { tenant: useTenant() },
    query: numberQuery(settled),
    live: false,
    keepPrevious: true,
  });
  return (
    <>
      <NumberPicker
        {...{ search, onSearch, error }}
        offers={found.data?.items}
        loadError={found.error}
        value={value?.number}
        onChange={(_, offer) => onChange(offer)}
      />
      {found.data?.incomplete && (
        <Text size="sm" c="dimmed" role="status">
          {t("Some sources did not answer, so a later search may find more numbers.")}{" "}
          {found.data.supplier_errors?.map((one) => errorText(one)).join(" ")}
        </Text>
      )}
    </>
  );
}
