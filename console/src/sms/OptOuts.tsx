import { Button } from "@mantine/core";
import { MessageSquareOff, Plus } from "lucide-react";
import { useState } from "react";
import { api, useTenant } from "../api";
import { t } from "../i18n";
import { ConfirmButton, DataTable, FormDialog, Page } from "../kit";
import { formatDateTime, formatPhone, tenantPath, useForm } from "../kit";
import { PhoneField } from "../kit/form/PhoneField";

const ENTRY = "/v1/tenants/{tenant}/sms-opt-outs/{number}";

function AddDialog({ onClose }: { onClose: () => void }) {
  const tenant = useTenant();
  const form = useForm<{ number?: string }>({
    initial: {},
    onSubmit: ({ number = "" }) => api.put(ENTRY, { path: { tenant, number: number.replaceAll("/", "") } }),
    success: t("The number gets no more SMS"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Add opt-out")} onClose={onClose}>
      <PhoneField name="number" label={t("Phone number")} required data-autofocus />
    </FormDialog>
  );
}

export default function OptOuts() {
  const tenant = useTenant();
  const [isAdding, setAdding] = useState(false);
  const remove = (number: string) => (
    <ConfirmButton
      size="xs"
      title={t("Send SMS to {number} again?", { number: formatPhone(number) })}
      message={t("Do this only with the recipient's consent.")}
      success={t("Opt-out removed")}
      onConfirm={() => api.delete(ENTRY, { path: { tenant, number } })}
    >
      {t("Remove")}
    </ConfirmButton>
  );
  return (
    <Page
      title={t("Opt-outs")}
      description={t("These numbers get no SMS from you. A recipient opts out with STOP, and back in with START.")}
      breadcrumbs={[{ label: "SMS", href: tenantPath(tenant, "sms") }]}
      actions={
        <Button leftSection={<Plus size={16} />} onClick={() => setAdding(true)}>
          {t("Add opt-out")}
        </Button>
      }
    >
      <DataTable
        list="/v1/tenants/{tenant}/sms-opt-outs"
        label={t("Opt-outs")}
        rowKey={({ number }) => number}
        search={t("Number")}
        csv={["number", "at", "did"]}
        columns={[
          { header: t("Number"), sort: "number", cell: ({ number }) => formatPhone(number) },
          { header: t("Time"), sort: "at", secondary: true, cell: ({ at }) => formatDateTime(at) },
          {
            header: t("Reason"),
            cell: ({ did }) =>
              did ? t("Sent STOP to {did}", { did: formatPhone(did) }) : t("Added by an administrator"),
          },
          { header: "", cell: ({ number }) => remove(number) },
        ]}
        empty={{ icon: MessageSquareOff, title: t("Nobody has opted out") }}
      />
      {isAdding && <AddDialog onClose={() => setAdding(false)} />}
    </Page>
  );
}
