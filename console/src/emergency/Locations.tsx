import { MapPin } from "lucide-react";
import { type Schemas, api, useGet, useTenant } from "../api";
import { t } from "../i18n";
import { FieldRow, type FormState, TagsField, TextField, formatPhone } from "../kit";
import { AddressFields } from "../kit/form/AddressFields";
import { labelOf } from "../kit/names";
import { nameError, toDisplayName, toKey } from "../pbx/names";
import { explainInUse } from "../pbx/refusal";
import { ResourceTable } from "../system/ResourceTable";
import { fullAddress } from "./address";
import { DidField } from "./fields";
import { RegistrationBadge, RegistrationStatus, useLocationOfDid } from "./registration";
import { type LocationValues, StreetPartsFields, streetPartErrors } from "./StreetParts";

type Location = Schemas["Location"];
const LOCATION = "/v1/tenants/{tenant}/locations/{key}";

interface RegistrationProps {
  values: Location;
  saved?: Location;
  isNew: boolean;
}

function Registration({ values: { callback, address }, saved, isNew }: RegistrationProps) {
  const ofDid = useLocationOfDid()(callback)?.address;
  const hasAddress = (other?: Location["address"]) => fullAddress(other) === fullAddress(address);
  const isChanged = isNew || (saved && (saved.callback !== callback || !hasAddress(saved.address)));
  // Locations that share a callback number cannot each register their address.
  const confirmable = hasAddress(ofDid) ? address : undefined;
  return <RegistrationStatus of={saved ?? {}} did={callback} address={confirmable} isChanged={isChanged} />;
}

function Fields({ form, isNew }: { form: FormState<LocationValues>; isNew: boolean }) {
  const { values } = form;
  const saved = useGet(LOCATION, { path: { tenant: useTenant(), key: values.name ?? "" }, enabled: !isNew }).data;
  return (
    <>
      <FieldRow>
        <TextField name="display_name" label={t("Name")} placeholder={values.name} required={isNew} data-autofocus />
        <DidField
          name="callback"
          label={t("Callback number")}
          description={t(
            "Emergency calls present this phone number. For an hour, it then also rings the phone that called.",
          )}
          required
        />
      </FieldRow>
      <AddressFields name="address" required />
      <StreetPartsFields form={form} saved={saved} />
      <Registration values={values} saved={saved} isNew={isNew} />
      <TagsField
        name="networks"
        label={t("Networks")}
        placeholder={t("Add an address or a network")}
        description={t("Phones that connect from these IP addresses are here. Behind NAT, enter the public ones.")}
      />
      <TagsField
        name="notify"
        label={t("Contacts")}
        placeholder={t("Add an e-mail address")}
        description={t("They get an e-mail for each emergency call from here. Without any, the administrators do.")}
      />
    </>
  );
}

export function Locations() {
  const tenant = useTenant();
  const save = (values: LocationValues, isNew: boolean) => {
    const name = values.name ?? toKey(values.display_name ?? "");
    const display_name = toDisplayName(name, values.display_name ?? "");
    const body: LocationValues = { ...values, name, display_name, confirmedStreet: undefined, copiedStreet: undefined };
    const request = { path: { tenant, key: name }, body };
    return isNew ? api.create(LOCATION, request, "display_name") : api.put(LOCATION, request);
  };
  return (
    <ResourceTable<Location, LocationValues>
      list="/v1/tenants/{tenant}/locations"
      tenant={tenant}
      label={t("Locations")}
      texts={{
        add: t("Add location"),
        saved: t("Location saved"),
        deleted: t("Location deleted"),
        confirmDelete: (name) => t("Delete location {name}?", { name }),
        edit: (name) => t("Edit location {name}", { name }),
        empty: t("No locations yet"),
      }}
      description={t(
        "A call uses its desk phone's location, else its network's, else its extension's, else the default.",
      )}
      icon={MapPin}
      keyOf={({ name }) => name}
      labelOf={labelOf}
      columns={[
        { header: t("Location"), sort: "name", cell: labelOf },
        { header: t("Callback number"), cell: ({ callback }) => formatPhone(callback) },
        { header: t("Address"), cell: ({ address }) => fullAddress(address) },
        { header: t("At the carrier"), cell: (location) => <RegistrationBadge of={location} /> },
        { header: t("Networks"), secondary: true, cell: ({ networks }) => networks?.join(", ") },
        { header: t("Contacts"), secondary: true, cell: ({ notify }) => notify?.join(", ") || t("Administrators") },
      ]}
      blank={{}}
      fields={(_, isNew, form) => <Fields form={form} isNew={isNew} />}
      validate={(values, saved) => ({
        display_name: !values.name && nameError(toKey(values.display_name ?? "")),
        ...streetPartErrors(values, saved),
      })}
      save={save}
      remove={(key) => api.delete(LOCATION, { path: { tenant, key } }).catch(explainInUse)}
      removal={t("Phones in its networks then use their extension's location, or the default.")}
      absence={t("Add each office or floor that has phones. A location needs a phone number as its callback number.")}
    />
  );
}
