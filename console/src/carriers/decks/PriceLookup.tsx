import { Card, Group, Text, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { useState } from "react";
import { errorText, useGet } from "../../api";
import { t } from "../../i18n";
import { describeRate } from "./rates";

/** Finds the rates that price a number. */
export function PriceLookup({ name, currency }: { name: string; currency?: string }) {
  const [typed, setTyped] = useState("");
  const [digits] = useDebouncedValue(typed.replace(/[\s().-]/g, "").replace(/^(\+|00)/, ""), 250);
  const [number, isValid] = [`+${digits}`, /^[1-9]\d{0,14}$/.test(digits)];
  const { data, error } = useGet("/v1/rate-decks/{key}/rates", {
    path: { key: name },
    query: { number },
    enabled: isValid,
    live: false,
  });
  const rates = data?.items ?? [];
  const [rate] = rates;
  const result = rate
    ? t("Prefix {prefix}: {rates}", {
        prefix: rate.prefix,
        rates: rates.map((one) => describeRate(one, currency)).join("; "),
      })
    : data && t("This deck has no rate for {number}.", { number });
  return (
    <Card padding="md">
      <Group align="flex-end">
        <TextInput
          label={t("Price lookup")}
          placeholder="+44 20 7946 0123"
          inputMode="tel"
          w={260}
          value={typed}
          error={
            digits && !isValid ? t("Start with the country code, and use digits only.") : error && errorText(error)
          }
          onChange={(event) => setTyped(event.currentTarget.value)}
        />
        <Text role="status" size="sm" pb={8} fw={rate ? 600 : undefined} c={rate ? undefined : "dimmed"}>
          {digits ? result : t("Enter a number to see its current price.")}
        </Text>
      </Group>
    </Card>
  );
}
