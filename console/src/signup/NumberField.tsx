import { useDebouncedValue } from "@mantine/hooks";
import { useState } from "react";
import type { Schemas } from "../api";
import { t } from "../i18n";
import { useField } from "../kit";
import { NumberPicker, numberQuery } from "../shop/NumberPicker";
import { type Offer, useAnswer } from "./visitor";

/** The search for a number, bound to the form's `number`. */
export function NumberField({ offer }: { offer: Offer }) {
  const field = useField<string>("number", { label: t("The number") });
  const [search, setSearch] = useState("");
  const [query] = useDebouncedValue(search, 300);
  const found = useAnswer<Schemas["AvailableNumbersView"]>("/v1/signup/numbers", { query: numberQuery(query) });
  return (
    <NumberPicker
      {...field}
      offers={found.data?.items}
      loadError={found.error}
      currency={offer.currency}
      search={search}
      onSearch={setSearch}
    />
  );
}
