// The two fees of a dated or an agreed price.

import { Box } from "@mantine/core";
import type { ReactNode } from "react";
import { t } from "../../i18n";
import { type FormErrors, MoneyField } from "../../kit";
import { amountError } from "../account";

interface Props {
  path: string;
  currency?: string;
  /** What an empty fee means. */
  placeholder: string;
  hasExtensions?: boolean;
}

export function PriceInputs({ path, hasExtensions = true, ...input }: Props): ReactNode {
  return (
    <>
      <Box flex="1 1 150px">
        <MoneyField name={`${path}.monthly`} label={t("Monthly fee")} {...input} />
      </Box>
      <Box flex="1 1 150px">
        {hasExtensions && <MoneyField name={`${path}.per_extension`} label={t("Per extension")} {...input} />}
      </Box>
    </>
  );
}

export function priceErrors(
  path: string,
  { monthly, per_extension: each }: { monthly?: string | null; per_extension?: string | null },
): FormErrors {
  return {
    [`${path}.monthly`]: monthly || each ? amountError(monthly) : t("Enter a price."),
    [`${path}.per_extension`]: amountError(each),
  };
}
