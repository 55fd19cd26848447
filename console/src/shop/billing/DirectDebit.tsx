// A customer's direct debit mandate, and the buttons of a payment by direct debit.

import { Button, Group, Text } from "@mantine/core";
import { useState } from "react";
import { type Schemas, api, useTenant } from "../../api";
import { useManages } from "../../customers/account";
import { t } from "../../i18n";
import { ConfirmButton, DescriptionList, FieldRow, FormDialog, Section, SwitchField, TextField } from "../../kit";
import { formatDate, tenantPath, useAction, useForm, useNavigate } from "../../kit";
import { AddressFields } from "../../kit/form/AddressFields";
import { May } from "../../kit/rights";
import { Notice } from "../Notice";
import { type Payment, type Settings, follow, maskedAccount } from "./payment";

const MANDATE = "/v1/tenants/{tenant}/mandate";
const SETUPS = "/v1/tenants/{tenant}/mandate-setups";
const PAYMENT = "/v1/tenants/{tenant}/payments/{id}";

function MandateDialog({ onClose }: { onClose: () => void }) {
  const tenant = useTenant();
  const form = useForm<Schemas["MandateBody"] & { isAbroad: boolean }>({
    initial: { reference: "", holder: "", iban: "", signed: "", isAbroad: false },
    onSubmit: ({ isAbroad, address, ...body }) =>
      api.put(MANDATE, { path: { tenant }, body: { ...body, address: isAbroad ? address : undefined } }),
    success: t("Mandate saved"),
    onSuccess: onClose,
  });
  const { isAbroad } = form.values;
  return (
    <FormDialog form={form} title={t("Enter a signed mandate")} submitLabel={t("Save")} onClose={onClose}>
      <TextField name="holder" label={t("Account holder")} required data-autofocus />
      <TextField name="iban" label="IBAN" required />
      <TextField name="bic" label="BIC" required={isAbroad} />
      <FieldRow>
        <TextField name="reference" label={t("Mandate reference")} required />
        <TextField name="signed" type="date" label={t("Signed on")} required />
      </FieldRow>
      <SwitchField name="isAbroad" label={t("The account is outside the EEA")} />
      {isAbroad && <AddressFields name="address" required />}
    </FormDialog>
  );
}

function Mandate({ mandate }: { mandate: Schemas["MandateView"] }) {
  const items = [
    { label: t("Bank account"), value: maskedAccount(mandate) },
    { label: t("Account holder"), value: mandate.holder },
    { label: t("Mandate reference"), value: mandate.reference },
    { label: t("Creditor identifier"), value: mandate.creditor_id },
    { label: t("Signed on"), value: formatDate(`${mandate.signed}T12:00`) },
  ];
  return (
    <>
      {!mandate.usable && <Notice tone="warning">{t("This mandate can no longer be used. Give a new one.")}</Notice>}
      <DescriptionList items={items.filter(({ value }) => value)} />
    </>
  );
}

export function DirectDebit({ settings: { mandate, debit_scheme, signed_mandates } }: { settings: Settings }) {
  const [tenant, navigate] = [useTenant(), useNavigate()];
  const mayEnter = useManages(tenant) && signed_mandates;
  const [isEntering, setEntering] = useState(false);
  const returnTo = `${tenantPath(tenant, "billing")}?tab=methods`;
  const body = { return_url: location.origin + returnTo };
  const setUp = useAction(async () => follow(await api.post(SETUPS, { path: { tenant }, body }), returnTo, navigate));
  const actions = (
    <Group gap="xs">
      {debit_scheme && (
        <May to={`POST ${SETUPS}`}>
          <Button variant="default" loading={setUp.isPending} onClick={() => setUp.run()}>
            {mandate ? t("Change bank account") : t("Set up direct debit")}
          </Button>
        </May>
      )}
      {mayEnter && (
        <May to={`PUT ${MANDATE}`}>
          <Button variant="default" onClick={() => setEntering(true)}>
            {t("Enter a signed mandate")}
          </Button>
        </May>
      )}
      {mandate && (
        <ConfirmButton
          needs={`DELETE ${MANDATE}`}
          title={t("End the mandate?")}
          message={t("No further invoice is collected by direct debit. A debit that is with the bank goes on.")}
          success={t("Mandate ended")}
          onConfirm={() => api.delete(MANDATE, { path: { tenant } })}
        >
          {t("End mandate")}
        </ConfirmButton>
      )}
    </Group>
  );
  const absence = debit_scheme ? t("There is no mandate.") : t("There is no mandate. Your provider has the form.");
  return (
    <Section
      title={t("Direct debit")}
      description={t("Invoices are collected from the bank account. An e-mail announces each debit.")}
      actions={actions}
    >
      {mandate ? <Mandate mandate={mandate} /> : <Text size="sm">{absence}</Text>}
      {isEntering && <MandateDialog onClose={() => setEntering(false)} />}
    </Section>
  );
}

function ReturnDialog({ payment: { tenant, id }, onClose }: { payment: Payment; onClose: () => void }) {
  const form = useForm({
    initial: { reason: "" },
    onSubmit: (body) => api.post(`${PAYMENT}/return`, { path: { tenant, id }, body }),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Enter return")} submitLabel={t("Save")} onClose={onClose}>
      <Text size="sm">{t("The invoice is unpaid again, and the customer gets an e-mail.")}</Text>
      <TextField name="reason" label={t("Reason")} description={t("The customer sees it.")} required data-autofocus />
    </FormDialog>
  );
}

export function DebitButtons({ payment }: { payment: Payment }) {
  const { tenant, id, state, debit } = payment;
  const isFiled = useManages(tenant) && Boolean(debit?.collection) && state !== "cancelled";
  const [isReturning, setReturning] = useState(false);
  const undo = useAction(() => api.post(`${PAYMENT}/undo-return`, { path: { tenant, id } }));
  if (state === "pending" && debit && !debit.submitted) {
    return (
      <ConfirmButton
        needs={`POST ${PAYMENT}/cancel`}
        size="xs"
        title={t("Cancel this direct debit?")}
        message={t("The invoice must then be paid in another way.")}
        onConfirm={() => api.post(`${PAYMENT}/cancel`, { path: { tenant, id } })}
      >
        {t("Cancel payment")}
      </ConfirmButton>
    );
  }
  if (!isFiled) return null;
  return (
    <May to={`POST ${PAYMENT}/return`}>
      <Button
        size="xs"
        variant="default"
        loading={undo.isPending}
        onClick={() => (debit?.returned ? undo.run() : setReturning(true))}
      >
        {debit?.returned ? t("Undo return") : t("Enter return")}
      </Button>
      {isReturning && <ReturnDialog payment={payment} onClose={() => setReturning(false)} />}
    </May>
  );
}
