// The parcel with an order's desk phones.

import { Anchor, Button, Group } from "@mantine/core";
import { useState } from "react";
import { type Schemas, api, useMay } from "../../api";
import { t } from "../../i18n";
import { DescriptionList, FieldRow, FormDialog, Section, TextField, formatDateTime, useForm } from "../../kit";
import { AddressFields, addressLine } from "../../kit/form/AddressFields";
import { May } from "../../kit/rights";
import { SHIPMENT_STATES, StateBadge } from "../states";

const SHIP = "/v1/tenants/{tenant}/orders/{id}/ship";

interface Props {
  path: { tenant: string; id: string };
  shipment: Schemas["ShipmentView"];
}

type DialogProps = Props & { onClose: () => void };

function AddressDialog({ path, shipment, onClose }: DialogProps) {
  const form = useForm({
    initial: { delivery_address: shipment.address ?? {} },
    onSubmit: ({ delivery_address: body }) =>
      api.put("/v1/tenants/{tenant}/orders/{id}/delivery-address", { path, body }),
    success: t("Delivery address saved"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Delivery address")} onClose={onClose}>
      <AddressFields name="delivery_address" required />
    </FormDialog>
  );
}

function ShipDialog({ path, shipment: { courier, tracking_number, tracking_url }, onClose }: DialogProps) {
  const form = useForm<Schemas["TrackingBody"], Schemas["OrderView"]>({
    initial: { courier: courier ?? "", tracking_number: tracking_number ?? "", tracking_url: tracking_url ?? "" },
    onSubmit: (body) => api.post(SHIP, { path, body }),
    success: t("Shipment recorded"),
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={t("Record shipment")} submitLabel={t("Notify the customer")} onClose={onClose}>
      <FieldRow>
        <TextField name="courier" label={t("Courier")} data-autofocus />
        <TextField name="tracking_number" label={t("Tracking number")} />
      </FieldRow>
      <TextField name="tracking_url" label={t("Tracking link")} />
    </FormDialog>
  );
}

export function Shipment({ path, shipment }: Props) {
  const { state, address, shipped, courier, tracking_number: number, tracking_url: url } = shipment;
  const [open, setOpen] = useState<"address" | "ship">();
  const mayShip = useMay()(`POST ${SHIP}`) && (state === "to_ship" || state === "shipped");
  const actions = (
    <Group gap="xs">
      {(state === "waiting" || state === "to_ship") && (
        <May to="PUT /v1/tenants/{tenant}/orders/{id}/delivery-address">
          <Button size="xs" variant="default" onClick={() => setOpen("address")}>
            {t("Set delivery address")}
          </Button>
        </May>
      )}
      {mayShip && (
        <Button size="xs" variant={shipped ? "default" : undefined} onClick={() => setOpen("ship")}>
          {t("Record shipment")}
        </Button>
      )}
    </Group>
  );
  const link = url && (
    <Anchor href={url} target="_blank" rel="noreferrer" size="sm">
      {number ?? t("Tracking link")}
    </Anchor>
  );
  const dialog = { path, shipment, onClose: () => setOpen(undefined) };
  return (
    <Section title={t("Delivery")} actions={actions}>
      <DescriptionList
        items={[
          { label: t("Status"), value: <StateBadge of={SHIPMENT_STATES} state={state} /> },
          { label: t("Delivery address"), value: address ? addressLine(address) : t("No address was given.") },
          !!shipped && { label: t("Shipped"), value: formatDateTime(shipped) },
          !!courier && { label: t("Courier"), value: courier },
          !!(number ?? url) && { label: t("Tracking number"), value: link ?? number },
        ]}
      />
      {open === "address" && <AddressDialog {...dialog} />}
      {open === "ship" && <ShipDialog {...dialog} />}
    </Section>
  );
}
