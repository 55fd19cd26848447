// Shows the rates of the base deck that a special price replaces, and where it does not apply.

import { Alert, Stack, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { type Rate, describeRate, formatPrice } from "../../carriers/decks/rates";
import { t } from "../../i18n";
import { DescriptionList, SwitchField } from "../../kit";
import { type BaseRates, appliesToAll, ownRates, prefixesOf } from "./rates";

const LISTED_MAX = 8;

function listOf(entries: string[]): string {
  const count = entries.length - LISTED_MAX;
  return entries.slice(0, LISTED_MAX).join(", ") + (count > 0 ? ` ${t("and {count} more", { count })}` : "");
}

interface Props {
  prefix: string;
  price?: string;
  currency?: string;
  base: BaseRates;
  /** The longer rates that can get the price too. */
  replaced: Rate[];
  /** The base deck has too many longer prefixes to copy them. */
  isTooWide: boolean;
  coversLonger: boolean;
}

export function Coverage({ prefix, price, currency, base, replaced, isTooWide, coversLonger }: Props): ReactNode {
  const before = base.matching.find(appliesToAll) ?? base.matching[0];
  const after = price && ownRates(prefix, price, base.matching).find(appliesToAll);
  const open = replaced.filter(({ barred }) => !barred).toSorted((a, b) => Number(b.per_minute) - Number(a.per_minute));
  const dearestFirst = listOf(open.map((rate) => `${rate.prefix} (${formatPrice(rate.per_minute, currency)})`));
  const barred = prefixesOf(base.longer.filter((rate) => rate.barred));
  const count = prefixesOf(replaced).length;
  return (
    <Stack gap="sm">
      <DescriptionList
        items={[
          { label: t("Usual price"), value: before ? describeRate(before, currency) : t("No rate") },
          !!after && { label: t("Special price"), value: describeRate(after, currency) },
        ]}
      />
      {count > 0 && (
        <SwitchField
          name="coversLonger"
          label={t("Also for {count, plural, one {# longer prefix} other {# longer prefixes}}", { count })}
          description={t("Usual prices: {prices}", { prices: dearestFirst })}
        />
      )}
      {(isTooWide || (count > 0 && !coversLonger)) && (
        <Alert color="yellow" py="xs">
          {isTooWide && `${t("The rate deck has too many longer prefixes under {prefix}.", { prefix })} `}
          {t("Numbers with a longer prefix keep their usual price.")}
        </Alert>
      )}
      {barred.length > 0 && <Text size="sm">{t("These stay barred: {prefixes}", { prefixes: listOf(barred) })}</Text>}
    </Stack>
  );
}
