import { Button } from "@mantine/core";
import { useState } from "react";
import { api, errorText, useAllows, useGet, useMay, useTenant } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, DescriptionList, Loaded, Page, Section, SimpleTable, formatAmount } from "../../kit";
import { formatDate, formatDateTime, formatPhone, tenantPath, useParam } from "../../kit";
import { addressLine } from "../../kit/form/AddressFields";
import { DestinationLink } from "../../pbx/numbers/fields";
import { PayDialog } from "../billing/PayDialog";
import { PaymentResult } from "../billing/PaymentResult";
import { Detail } from "../Detail";
import { isPositive } from "../money";
import { Quote } from "../Quote";
import { PORT_STATES, StateBadge } from "../states";
import { Comments } from "./Comments";
import { Documents } from "./Documents";
import { PORT, type Port, REMAINING_NUMBERS } from "./portForm";
import { Progress } from "./Progress";
import { ProgressDialog, isInProgress } from "./ProgressDialog";

const isOpen = (port: Port) => port.state === "draft" || isInProgress(port);

function Numbers({ port: { numbers, direction } }: { port: Port }) {
  const status = ({ state, reason }: Port["numbers"][number]) => (
    <>
      <StateBadge of={PORT_STATES} state={state} />
      <Detail>{reason && errorText(reason)}</Detail>
    </>
  );
  return (
    <SimpleTable
      label={t("Numbers")}
      rows={numbers}
      rowKey={({ number }) => number}
      columns={[
        { header: t("Number"), cell: ({ number }) => formatPhone(number) },
        { header: t("Status"), cell: status },
        { header: t("FOC date"), cell: ({ foc }) => formatDateTime(foc) },
        direction === "in" && { header: t("Destination"), cell: ({ to }) => to && <DestinationLink to={to} /> },
      ]}
    />
  );
}

function Details({ port }: { port: Port }) {
  const { holder, has_pin, requested, fee, currency, supplier, created } = port;
  const isIn = port.direction === "in";
  const timeZone = useGet("/v1/tenants/{tenant}", { path: { tenant: port.tenant }, live: false }).data?.timezone;
  return (
    <Section title={t("Details")}>
      <DescriptionList
        items={[
          { label: isIn ? t("Losing carrier") : t("Gaining carrier"), value: holder.carrier },
          isIn && { label: t("Account number"), value: holder.account_number },
          !!holder.billing_number && { label: t("Billing number"), value: formatPhone(holder.billing_number) },
          !!holder.remaining_numbers && {
            label: t("Other numbers of this account"),
            value: REMAINING_NUMBERS[holder.remaining_numbers],
          },
          ...port.requirements.map(({ id, name }) => ({ label: name, value: holder.answers?.[id] })),
          has_pin && { label: t("Port-out PIN"), value: t("Stored until the port ends") },
          isIn && { label: t("Account holder"), value: holder.address && addressLine(holder.address) },
          isIn && { label: t("Authorised person"), value: [holder.contact, holder.email].filter(Boolean).join(", ") },
          { label: t("Preferred date"), value: requested ? formatDate(requested, timeZone) : t("The earliest") },
          isPositive(fee) && {
            label: t("Porting fee"),
            value: t("{amount}, charged as the numbers move", { amount: formatAmount(fee, currency) }),
          },
          !!supplier && { label: t("Supplier"), value: supplier },
          { label: t("Created"), value: formatDateTime(created) },
        ]}
      />
    </Section>
  );
}

function Price({ port: { tenant, id } }: { port: Port }) {
  const [topUp, setTopUp] = useState<number>();
  return (
    <>
      <PaymentResult />
      <Quote change={{ port: id }} title={t("Price")} onTopUp={setTopUp} />
      {topUp !== undefined && (
        <PayDialog tenant={tenant} atLeast={topUp} returnTo={location.pathname} onClose={() => setTopUp(undefined)} />
      )}
    </>
  );
}

function Actions({ port, mayEdit, isOperator }: { port: Port; mayEdit: boolean; isOperator: boolean }) {
  const { tenant, id, cancelling } = port;
  const [isRecording, setRecording] = useState(false);
  return (
    <>
      {mayEdit && isOpen(port) && !cancelling && (
        <ConfirmButton
          title={t("Cancel port order {id}?", { id: port.reference })}
          message={t("The numbers that have not moved stay where they are. A cancelled order cannot be resumed.")}
          onConfirm={() => api.post(`${PORT}/cancel`, { path: { tenant, id } })}
        >
          {t("Cancel port order")}
        </ConfirmButton>
      )}
      {isOperator && isInProgress(port) && <Button onClick={() => setRecording(true)}>{t("Record progress")}</Button>}
      {isRecording && <ProgressDialog port={port} onClose={() => setRecording(false)} />}
    </>
  );
}

export default function PortPage() {
  const path = { tenant: useTenant(), id: useParam("id") };
  const query = useGet(PORT, { path });
  const isOperator = useMay()(`POST ${PORT}/progress`);
  const port = query.data;
  const mayEdit = useAllows(`POST ${PORT}/cancel`) && (isOperator || port?.direction === "in");
  return (
    <Page
      width="narrow"
      title={port ? t("Port order {id}", { id: port.reference }) : t("Port order")}
      description={
        port &&
        t(
          "A {direction, select, in {port-in} other {port-out}} of " +
            "{count, plural, one {# number} other {# numbers}}.",
          { direction: port.direction, count: port.numbers.length },
        )
      }
      breadcrumbs={[{ label: t("Port orders"), href: tenantPath(path.tenant, "port-orders") }]}
      badge={port && <StateBadge of={PORT_STATES} state={port.state} />}
      actions={port && <Actions {...{ port, mayEdit, isOperator }} />}
    >
      <Loaded query={query}>
        {(data) => (
          <>
            {data.direction === "in" && data.state === "draft" && <Price port={data} />}
            <Progress port={data} mayEdit={mayEdit} />
            <Numbers port={data} />
            <Details port={data} />
            <Documents port={data} mayUpload={mayEdit && isOpen(data)} />
            <Comments port={data} />
          </>
        )}
      </Loaded>
    </Page>
  );
}
