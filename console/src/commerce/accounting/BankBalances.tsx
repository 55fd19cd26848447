// The balances of the bank accounts, in the books and on the statements.

import { Button, Text } from "@mantine/core";
import { Landmark } from "lucide-react";
import { type ReactNode, useState } from "react";
import { type Schemas, api, useAll } from "../../api";
import { amountError } from "../../customers/account";
import { t } from "../../i18n";
import { type Column, FormDialog, Loaded, MoneyField, Section, SimpleTable, StatusBadge, TextField } from "../../kit";
import { formatAmount, formatDate, useForm } from "../../kit";
import { May } from "../../kit/rights";
import { Detail } from "../../shop/Detail";
import { Notice } from "../../shop/Notice";

type Balance = Schemas["BankBalanceView"];

const keyOf = ({ account, currency }: Balance) => `${account}/${currency}`;

const gapOf = ({ difference, currency }: Balance) => formatAmount(Math.abs(Number(difference)), currency);

function statusOf(balance: Balance): ReactNode {
  const { statement_date, difference, differs_since } = balance;
  if (!statement_date) return <StatusBadge>{t("Not compared")}</StatusBadge>;
  if (!difference) return <StatusBadge tone="good">{t("Agrees")}</StatusBadge>;
  const date = formatDate(differs_since, "UTC");
  return (
    <>
      <StatusBadge tone="bad">{t("Differs")}</StatusBadge>
      <Detail>{t("By {amount}, since {date}", { amount: gapOf(balance), date })}</Detail>
    </>
  );
}

const dated = (amount: string | null | undefined, currency: string, date?: string | null) => (
  <>
    {formatAmount(amount, currency)}
    <Detail>{date && formatDate(date, "UTC")}</Detail>
  </>
);

const COLUMNS: Column<Balance>[] = [
  {
    header: t("Bank account"),
    cell: ({ account, number }) => (
      <>
        {account}
        <Detail>{number !== account && number}</Detail>
      </>
    ),
  },
  { header: t("Status"), cell: statusOf },
  { header: t("In the books"), align: "right", cell: (one) => dated(one.balance, one.currency, one.last_day) },
  {
    header: t("On the statement"),
    align: "right",
    cell: (one) => dated(one.statement_balance, one.currency, one.statement_date),
  },
  { header: t("Unassigned"), align: "right", secondary: true, cell: (one) => formatAmount(one.suspense, one.currency) },
];

function BalanceDialog({ of: { account, currency, last_day }, onClose }: { of: Balance; onClose: () => void }) {
  const form = useForm<Schemas["StatedBalanceBody"]>({
    initial: { account, currency, date: last_day ?? "" },
    validate: ({ balance }) => ({ balance: amountError(balance, { signed: true }) }),
    onSubmit: (body) => api.post("/v1/bank-balances", { body }),
    onSuccess: onClose,
  });
  return (
    <FormDialog
      form={form}
      title={t("Enter a balance of {account}", { account })}
      submitLabel={form.values.balance ? t("Save") : t("Remove the day's balance")}
      onClose={onClose}
    >
      <Text size="sm">
        {t("The earliest balance is the account's opening balance. The books are compared with each later one.")}
      </Text>
      <TextField name="date" type="date" label={t("Date")} max="9999-12-31" required />
      <MoneyField
        name="balance"
        label={t("Balance at the end of that day")}
        description={t("It is negative for an overdraft.")}
        currency={currency}
        placeholder=""
        data-autofocus
      />
    </FormDialog>
  );
}

export function BankBalances(): ReactNode {
  const [stated, setStated] = useState<Balance>();
  const enter = (one: Balance) => (
    <May to="POST /v1/bank-balances">
      <Button size="xs" variant="default" onClick={() => setStated(one)}>
        {t("Enter balance")}
      </Button>
    </May>
  );
  return (
    <Section
      title={t("Bank balances")}
      description={t("If your files state no balances, enter one from time to time.")}
    >
      <Loaded query={useAll("/v1/bank-balances")}>
        {(rows) => (
          <SimpleTable
            label={t("Bank balances")}
            rows={rows}
            rowKey={keyOf}
            columns={[...COLUMNS, { header: "", cell: enter }]}
            empty={{
              icon: Landmark,
              title: t("No bank accounts yet"),
              description: t("Importing a statement opens its account."),
            }}
          />
        )}
      </Loaded>
      {stated && <BalanceDialog of={stated} onClose={() => setStated(undefined)} />}
    </Section>
  );
}

/** A warning for each account whose books differ from its statement. */
export function Differences(): ReactNode {
  const differing = useAll("/v1/bank-balances").data?.filter(({ difference }) => difference);
  return differing?.map((one) => (
    <Notice key={keyOf(one)} tone="warning">
      {t("The books of {account} differ from its statement by {amount}, since {date}. A statement may be missing.", {
        account: one.account,
        amount: gapOf(one),
        date: formatDate(one.differs_since, "UTC"),
      })}
    </Notice>
  ));
}
