import { Alert, Button, List } from "@mantine/core";
import { Hash, Plus, ShoppingBag } from "lucide-react";
import { Suspense, lazy, useState } from "react";
import { type Schemas, api, useGet, useMay, useMayAdminister, useSession, useTenant } from "../../api";
import { useReferenceWarnings } from "../../emergency/queries";
import { RegistrationBadge, useLocationOfDid } from "../../emergency/registration";
import { t } from "../../i18n";
import { ServerWarning } from "../../i18n/ServerText";
import {
  DataTable,
  FormDialog,
  LinkButton,
  Page,
  StatusBadge,
  TextField,
  formatPhone,
  tenantPath,
  useForm,
} from "../../kit";
import { formatAmount, toE164 } from "../../kit";
import { sellsNumbers, useCatalog, useSubscriptions } from "../../shop/catalog";
import { digitsError } from "../names";
import { isDid } from "../routing/destination";
import { NUMBER, refuseUsedNumber } from "../routing/numbers";
import { BoundDestination, DestinationLink } from "./fields";

const BlockDialog = lazy(() => import("./BlockDialog"));

/** A number in national form is a DID. Unseparated digits without a leading zero stay an internal number. */
function toKey(typed = "", rules?: Schemas["DialRules"] | null): string {
  return /^[1-9]\d*$/.test(typed.trim()) ? typed.trim() : toE164(typed, rules);
}

function NewNumber({ onClose }: { onClose: () => void }) {
  const tenant = useTenant();
  const mayAddDids = useSession().role === "operator";
  const didAdvice = sellsNumbers(useCatalog().data)
    ? t("Buy or port a number to take outside calls.")
    : t("Ask your provider for a new phone number.");
  const rules = useGet("/v1/tenants/{tenant}", { path: { tenant } }).data?.dial_rules;
  const form = useForm<Schemas["Number"]>({
    initial: {},
    draft: `numbers/${tenant}/new`,
    validate: ({ number }) => ({
      number: isDid(toKey(number, rules)) ? !mayAddDids && didAdvice : digitsError(toKey(number, rules)),
    }),
    onSubmit: async ({ number, to }) => {
      // The dial rules decide what the number means, so the form cannot go on without them.
      const key = toKey(number, rules ?? (await api.get("/v1/tenants/{tenant}", { path: { tenant } })).dial_rules);
      await refuseUsedNumber(tenant, key);
      return api.put(NUMBER, { path: { tenant, key }, body: { to } });
    },
    success: t("Number added"),
    onSuccess: onClose,
  });
  const help = mayAddDids
    ? t("A phone number such as +442079460000, or an internal number such as 600.")
    : t("An internal number such as 600. {didAdvice}", { didAdvice });
  return (
    <FormDialog form={form} title={t("Add number")} submitLabel={t("Create number")} onClose={onClose}>
      <TextField name="number" type="tel" label={t("Number")} description={help} required data-autofocus />
      <BoundDestination />
    </FormDialog>
  );
}

const SHOWN_WARNINGS = 10;

/** Forwards and transfers whose number does not exist. */
function Warnings() {
  // The server also warns of each speed dial key, because it is not an extension.
  const warnings = useReferenceWarnings().filter(({ params }) => params.noun !== "device");
  if (warnings.length === 0) return null;
  return (
    <Alert color="yellow" role="status" title={t("Some settings name a number that does not exist")}>
      <List size="sm">
        {warnings.slice(0, SHOWN_WARNINGS).map((warning) => (
          <List.Item key={warning.text}>
            <ServerWarning warning={warning} />
          </List.Item>
        ))}
        {warnings.length > SHOWN_WARNINGS && (
          <List.Item>{t("{count} more", { count: warnings.length - SHOWN_WARNINGS })}</List.Item>
        )}
      </List>
    </Alert>
  );
}

function BlockButton() {
  const [isOpen, setOpen] = useState(false);
  if (!useMay()("POST /v1/tenants/{tenant}/number-blocks")) return null;
  return (
    <>
      <Button variant="default" onClick={() => setOpen(true)}>
        {t("Assign a block")}
      </Button>
      <Suspense>{isOpen && <BlockDialog onClose={() => setOpen(false)} />}</Suspense>
    </>
  );
}

function OrderButtons({ tenant }: { tenant: string }) {
  return (
    <>
      <LinkButton href={tenantPath(tenant, "port-orders", "new")} variant="default">
        {t("Port numbers in")}
      </LinkButton>
      <LinkButton href={tenantPath(tenant, "numbers", "buy")} leftSection={<ShoppingBag size={16} />}>
        {t("Buy a number")}
      </LinkButton>
    </>
  );
}

function emergencyAddress(did: Schemas["Number"], location?: Schemas["Location"]) {
  if (!isDid(did.number)) return null;
  if (!did.emergency_registration) return <StatusBadge tone="warning">{t("Not set")}</StatusBadge>;
  const address = location?.address ?? did.emergency_address;
  return (
    <>
      {address && `${address.street}, ${address.city}`} <RegistrationBadge of={did} />
    </>
  );
}

export default function NumberList() {
  const tenant = useTenant();
  const [isAdding, setAdding] = useState(false);
  const mayEdit = useMayAdminister(`PUT ${NUMBER}`);
  const locationOf = useLocationOfDid();
  const canBuy = sellsNumbers(useCatalog().data);
  const { items = [], currency } = useSubscriptions().data ?? {};
  const fees = new Map(
    items.flatMap(({ number, monthly, customer }) => (number && !customer ? [[number, monthly]] : [])),
  );
  const add = mayEdit && (
    <>
      <BlockButton />
      <Button variant={canBuy ? "default" : "filled"} leftSection={<Plus size={16} />} onClick={() => setAdding(true)}>
        {t("Add number")}
      </Button>
      {canBuy && <OrderButtons tenant={tenant} />}
    </>
  );
  return (
    <Page
      title={t("Numbers")}
      description={t("Your phone numbers and internal numbers, and where their calls go.")}
      actions={add}
    >
      {mayEdit && <Warnings />}
      <DataTable
        list="/v1/tenants/{tenant}/numbers"
        label={t("Numbers")}
        rowKey={({ number }) => number}
        rowHref={({ number }) => tenantPath(tenant, "numbers", number)}
        search={t("Number or destination")}
        columns={[
          { header: t("Number"), sort: "number", cell: ({ number }) => formatPhone(number) },
          {
            header: t("Type"),
            cell: ({ number }) =>
              isDid(number) ? <StatusBadge tone="info">DID</StatusBadge> : <StatusBadge>{t("Internal")}</StatusBadge>,
          },
          { header: t("Destination"), cell: ({ to }) => <DestinationLink to={to} /> },
          {
            header: t("Emergency address"),
            secondary: true,
            cell: (did) => emergencyAddress(did, locationOf(did.number)),
          },
          fees.size > 0 && {
            header: t("Monthly"),
            align: "right",
            cell: ({ number = "" }) => formatAmount(fees.get(number), currency),
          },
        ]}
        empty={{
          icon: Hash,
          title: t("No numbers yet"),
          description: t("A number routes calls to an extension, a ring group, a queue, a conference or a call flow."),
        }}
      />
      {isAdding && <NewNumber onClose={() => setAdding(false)} />}
    </Page>
  );
}
