// The types, the fields and the status of a CRM connection.

import { Alert, Text } from "@mantine/core";
import { Info } from "lucide-react";
import { type Schemas, useAll } from "../../api";
import { t } from "../../i18n";
import { type FormErrors, SecretField, StatusBadge, SwitchField, TextField } from "../../kit";

export type Crm = Schemas["Crm"];
export type Offer = Schemas["CrmOffer"];

export const CRM = "/v1/tenants/{tenant}/crms/{key}";

export const useOffers = (tenant: string) =>
  useAll("/v1/tenants/{tenant}/crm-catalog", { path: { tenant }, live: false });

export const sentence = (text: string) => `${text.charAt(0).toUpperCase()}${text.slice(1).replaceAll("`", "")}.`;

export const crmErrors = ({ url }: Crm): FormErrors => ({
  url:
    Boolean(url) &&
    !/^https?:\/\/[^\s/?#@]+[^\s?#]*$/.test(url ?? "") &&
    t("Enter an address that starts with https://."),
});

export function CrmStatus({ crm }: { crm: Crm }) {
  if (!crm.lookup && !crm.log_calls) return <StatusBadge tone="neutral">{t("Off")}</StatusBadge>;
  if (crm.last_error) return <StatusBadge tone="bad">{t("Failing")}</StatusBadge>;
  // A CRM without an error may not have had a request yet.
  return <StatusBadge tone="neutral">{t("No failure reported")}</StatusBadge>;
}

/** The address and the credentials that a template asks for. The server drops stored secrets when the URL changes. */
export function AccessFields({ offer, needsSecrets }: { offer: Offer; needsSecrets: boolean }) {
  return (
    <>
      {offer.help && (
        <Alert role="note" icon={<Info size={18} />}>
          <Text size="sm">{offer.help}</Text>
        </Alert>
      )}
      <TextField
        name="url"
        label="URL"
        required={!offer.url}
        placeholder={offer.url || "https://crm.example.com"}
        description={offer.url ? t("Set it only for another server.") : t("The address at which you open the CRM.")}
      />
      {offer.parameters.map(({ name, label = "", help, secret, optional }) =>
        secret ? (
          <SecretField
            key={name}
            name={`secrets.${name}`}
            label={label}
            description={help}
            required={needsSecrets && !optional}
            placeholder={needsSecrets ? undefined : t("Unchanged")}
          />
        ) : (
          <TextField key={name} name={`parameters.${name}`} label={label} description={help} required={!optional} />
        ),
      )}
    </>
  );
}

export function UseFields({ offer }: { offer: Offer }) {
  return (
    <>
      {offer.has_lookup && (
        <SwitchField
          name="lookup"
          label={t("Look up callers")}
          description={t("Phones show the caller's name, and the console pops up the record.")}
        />
      )}
      {offer.has_log && (
        <SwitchField
          name="log_calls"
          label={t("Log calls")}
          description={t(
            "Each inbound and outbound call goes to the CRM. Switching this off drops the calls that still wait.",
          )}
        />
      )}
    </>
  );
}
