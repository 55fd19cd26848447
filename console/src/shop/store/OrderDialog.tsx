import { Text } from "@mantine/core";
import { type Schemas, useTenant } from "../../api";
import { t } from "../../i18n";
import { FormDialog, PickerField, tenantPath, useForm, useNavigate } from "../../kit";
import { PaymentResult } from "../billing/PaymentResult";
import type { Catalog } from "../catalog";
import { Charges, type Price } from "./Charges";
import { placeOrder } from "./placeOrder";

/** A plan, add-on or handset that the user is about to order. */
export interface Choice {
  kind: "plan" | "addon" | "hardware";
  name: string;
  title: string;
  price: Price;
  /** The order's consequences. */
  note: string;
}

const WORDING = {
  plan: { verb: t("Change to"), submit: t("Change plan"), success: t("Plan changed") },
  addon: { verb: t("Add"), submit: t("Add to account"), success: t("Add-on added") },
  hardware: { verb: t("Order|verb"), submit: t("Order phone"), success: undefined },
};

interface Props {
  catalog: Catalog;
  choice: Choice;
  onTopUp: (missing: number) => void;
  onClose: () => void;
}

export function OrderDialog({ catalog, choice: { kind, name, title, price, note }, onTopUp, onClose }: Props) {
  const [tenant, navigate] = [useTenant(), useNavigate()];
  const { verb, submit, success } = WORDING[kind];
  const form = useForm<Schemas["OrderItemBody"], Schemas["OrderView"]>({
    initial: kind === "plan" ? { plan: name } : { product: name },
    onSubmit: (item) => placeOrder(tenant, item),
    success,
    onSuccess: ({ id }) => (kind === "hardware" ? navigate(tenantPath(tenant, "orders", id)) : onClose()),
  });
  return (
    <FormDialog form={form} title={`${verb} ${title}`} submitLabel={submit} onClose={onClose}>
      <Text size="sm">{note}</Text>
      {kind === "hardware" && (
        <PickerField
          name="extension"
          kind="extension"
          label={t("Extension")}
          description={t("Leave it empty to assign the phone later.")}
        />
      )}
      <PaymentResult />
      <Charges catalog={catalog} price={price} onTopUp={kind === "plan" ? undefined : onTopUp} />
    </FormDialog>
  );
}
