import { Divider, List, Text } from "@mantine/core";
import { type Schemas, useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { FormDialog, PickerField, tenantPath, useForm, useNavigate } from "../../kit";
import { AddressFields } from "../../kit/form/AddressFields";
import { PaymentResult } from "../billing/PaymentResult";
import { Quote } from "../Quote";
import { placeOrder } from "./placeOrder";

/** A plan, add-on or handset that the user is about to order. */
export interface Choice {
  kind: "plan" | "downgrade" | "addon" | "hardware";
  name: string;
  title: string;
  /** The order's consequences. */
  note: string;
  /** The terms that the order accepts. */
  terms?: string[];
}

const WORDING = {
  plan: { verb: t("Change to"), submit: t("Change plan"), success: t("Plan changed") },
  downgrade: { verb: t("Change to"), submit: t("Change plan"), success: t("Your plan changes next month") },
  addon: { verb: t("Add"), submit: t("Add to account"), success: t("Add-on added") },
  hardware: { verb: t("Order|verb"), submit: t("Order phone"), success: undefined },
};

type Values = Schemas["OrderItemBody"] & { delivery_address?: Schemas["PostalAddress"] };

interface Props {
  choice: Choice;
  onTopUp: (missing: number) => void;
  onClose: () => void;
}

export function OrderDialog({ choice: { kind, name, title, note, terms = [] }, onTopUp, onClose }: Props) {
  const [tenant, navigate] = [useTenant(), useNavigate()];
  const { verb, submit, success } = WORDING[kind];
  const isHandset = kind === "hardware";
  const billed = useGet("/v1/tenants/{tenant}/billing-details", { path: { tenant }, enabled: isHandset, live: false });
  const address = (isHandset && billed.data?.postal_address) || undefined;
  const ordered = isHandset || kind === "addon" ? { product: name } : { plan: name };
  const form = useForm<Values, Schemas["OrderView"]>({
    initial: { ...ordered, delivery_address: address },
    onSubmit: ({ delivery_address: to, ...item }) => placeOrder(tenant, item, to),
    success,
    onSuccess: ({ id }) => (isHandset ? navigate(tenantPath(tenant, "orders", id)) : onClose()),
  });
  return (
    <FormDialog form={form} title={`${verb} ${title}`} submitLabel={submit} onClose={onClose}>
      <Text size="sm">{note}</Text>
      {terms.length > 0 && (
        <List size="sm">
          {terms.map((term, index) => (
            <List.Item key={index}>{term}</List.Item>
          ))}
        </List>
      )}
      {isHandset && (
        <>
          <PickerField
            name="extension"
            kind="extension"
            label={t("Extension")}
            description={t("Leave it empty to assign the phone later.")}
          />
          <Divider label={t("Delivery address")} labelPosition="left" />
          <AddressFields name="delivery_address" required />
        </>
      )}
      <PaymentResult />
      <Quote change={{ items: [ordered] }} onTopUp={onTopUp} />
    </FormDialog>
  );
}
