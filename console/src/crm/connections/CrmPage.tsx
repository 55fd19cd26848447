import { Alert } from "@mantine/core";
import { CircleAlert } from "lucide-react";
import { api, useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import {
  ConfirmButton,
  CopyField,
  Form,
  Loaded,
  Page,
  Section,
  tenantPath,
  useForm,
  useNavigate,
  useParam,
} from "../../kit";
import { dialLink } from "../calling/links";
import { AccessFields, CRM, type Crm, CrmStatus, type Offer, UseFields, crmErrors, sentence, useOffers } from "./crm";
import { TestLookup } from "./TestLookup";

function Settings({ tenant, crm, offer }: { tenant: string; crm: Crm; offer: Offer }) {
  const key = crm.name ?? "";
  const form = useForm<Crm>({
    initial: crm,
    draft: `crm/${tenant}/${key}`,
    validate: crmErrors,
    onSubmit: (body) => api.put(CRM, { path: { tenant, key }, body }),
    success: t("Settings saved"),
  });
  return (
    <Form form={form}>
      <Section title={t("Access")}>
        <AccessFields offer={offer} needsSecrets={(form.values.url ?? "") !== (crm.url ?? "")} />
      </Section>
      <Section title={t("Use")}>
        <UseFields offer={offer} />
      </Section>
    </Form>
  );
}

export default function CrmPage() {
  const [tenant, key, navigate] = [useTenant(), useParam("name"), useNavigate()];
  const crm = useGet(CRM, { path: { tenant, key } });
  const offer = useOffers(tenant).data?.find(({ name }) => name === crm.data?.template);
  const title = offer?.title ?? "CRM";
  const disconnect = (
    <ConfirmButton
      title={t("Disconnect {title}?", { title })}
      message={t("Tandem forgets the credentials, and the calls that still wait to be logged. The CRM keeps its data.")}
      success={t("{title} disconnected", { title })}
      onConfirm={() => api.delete(CRM, { path: { tenant, key } }).then(() => navigate(tenantPath(tenant, "crms")))}
    >
      {t("Disconnect")}
    </ConfirmButton>
  );
  return (
    <Page
      history={{ kind: "crm", key }}
      title={title}
      width="narrow"
      breadcrumbs={[{ label: "CRMs", href: tenantPath(tenant, "crms") }]}
      badge={crm.data && <CrmStatus crm={crm.data} />}
      actions={crm.data && disconnect}
    >
      <Loaded query={crm}>
        {(saved) => (
          <>
            {saved.last_error && (
              <Alert color="red" icon={<CircleAlert size={18} />} title={t("The last exchange failed")}>
                {t("{lastError} Calls ring as usual.", { lastError: sentence(String(saved.last_error)) })}
              </Alert>
            )}
            {offer?.has_lookup && <TestLookup tenant={tenant} name={key} />}
            {offer && <Settings tenant={tenant} crm={saved} offer={offer} />}
            <Section
              title={t("Click to call")}
              description={t("Use this address in a link field, with the CRM's placeholder for the number.")}
            >
              <CopyField label={t("Link")} value={dialLink("NUMBER")} />
            </Section>
          </>
        )}
      </Loaded>
    </Page>
  );
}
