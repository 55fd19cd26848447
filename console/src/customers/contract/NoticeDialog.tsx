// Sets the last day of a tenant's service. The server quotes the charge.

import { Text, TextInput } from "@mantine/core";
import { type ReactNode, useState } from "react";
import { type Schemas, api, errorText, useGet } from "../../api";
import { t } from "../../i18n";
import { DescriptionList, FormDialog, Loading, MoneyField, TextField, formatAmount, useForm } from "../../kit";
import { useName } from "../../kit/names";
import { amountError, useManages } from "../account";
import { dayText, isWholeDay, useToday } from "./days";

type Termination = Schemas["TerminationView"];

const TERMINATION = "/v1/tenants/{tenant}/termination";

function Amounts({ quote }: { quote: Termination }): ReactNode {
  const { charge, charge_with_tax: gross, currency, free_day: free } = quote;
  return (
    <div role="group" aria-label={t("Price")}>
      <DescriptionList
        items={[
          { label: t("Remaining fees"), value: <b>{formatAmount(charge, currency)}</b> },
          gross !== charge && { label: t("Total, with tax"), value: <b>{formatAmount(gross, currency)}</b> },
          { label: t("Free of charge from"), value: dayText(free) },
        ]}
      />
    </div>
  );
}

interface Props {
  tenant: string;
  view: Termination;
  onClose: () => void;
}

export function NoticeDialog({ tenant, view, onClose }: Props): ReactNode {
  const { notice, currency } = view;
  const [path, isStaff, who] = [{ tenant }, useManages(tenant), useName("tenant", tenant)];
  const [day, setDay] = useState(view.last_day);
  const [today, noticed] = [useToday(tenant), isStaff ? undefined : view.earliest_day];
  const earliest = noticed ?? today;
  const whyNot = noticed
    ? t("The notice period ends on {date}.", { date: dayText(noticed) })
    : t("Choose today or a later day.");
  const tooEarly = earliest && day < earliest && whyNot;
  const enabled = isWholeDay(day) && !tooEarly;
  const query = useGet(TERMINATION, { path, query: { last_day: day }, enabled });
  const quote = enabled ? query.data : undefined;
  const dayError = isWholeDay(day) && (tooEarly || (query.error && errorText(query.error, t("Last day"))));
  const agreed = isStaff && notice && notice.charge !== view.charge ? notice.charge : undefined;
  const form = useForm<{ charge?: string; reason?: string }>({
    initial: { charge: agreed, reason: notice?.reason ?? undefined },
    validate: ({ charge }) => ({
      charge: amountError(charge),
      quote: !quote && t("Choose a last day, and check its price first."),
    }),
    onSubmit: ({ charge = quote?.charge, reason }) =>
      api.post(TERMINATION, { path, body: { last_day: day, charge, reason } }),
    success: t("Notice given"),
    onSuccess: onClose,
  });
  const title = t("End the service of {who}", { who });
  return (
    <FormDialog {...{ form, title, onClose }} submitLabel={t("Give notice")} danger>
      <Text size="sm">
        {t(
          "After the last day, the phone numbers are released, the plans and add-ons end, and only emergency calls " +
            "work. Any charge is booked then.",
        )}
      </Text>
      <TextInput
        type="date"
        label={t("Last day")}
        min={earliest}
        max="9999-12-31"
        required
        data-autofocus
        value={day}
        error={dayError}
        onChange={({ currentTarget }) => setDay(currentTarget.value)}
      />
      {quote ? <Amounts quote={quote} /> : query.isLoading && <Loading rows={2} />}
      {isStaff && (
        <MoneyField
          name="charge"
          label={t("Agreed charge")}
          description={t("It replaces the remaining fees. 0 waives them.")}
          placeholder={quote?.charge}
          currency={currency}
        />
      )}
      <TextField
        name="reason"
        label={t("Reason")}
        description={isStaff ? t("The customer's administrators can read it.") : undefined}
      />
    </FormDialog>
  );
}
