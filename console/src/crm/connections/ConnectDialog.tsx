import { api } from "../../api";
import { t } from "../../i18n";
import { FormDialog, tenantPath, useForm, useNavigate } from "../../kit";
import { AccessFields, CRM, type Crm, type Offer, UseFields, crmErrors } from "./crm";

/** The template's name, with a number if a connection has it already. */
function freeName(template: string, taken: (string | undefined)[]): string {
  const names = [template, ...taken.map((_, index) => `${template}-${index + 2}`)];
  return names.find((name) => !taken.includes(name)) ?? template;
}

export function ConnectDialog(props: { tenant: string; offer: Offer; existing: Crm[]; onClose: () => void }) {
  const { tenant, offer, existing, onClose } = props;
  const navigate = useNavigate();
  const form = useForm<Crm, Crm>({
    initial: { template: offer.name, lookup: offer.has_lookup, log_calls: offer.has_log },
    validate: crmErrors,
    onSubmit: (body) => {
      const key = freeName(
        offer.name,
        existing.map(({ name }) => name),
      );
      return api.create(CRM, { path: { tenant, key }, body });
    },
    success: t("{title} added", { title: offer.title }),
    onSuccess: ({ name }) => navigate(tenantPath(tenant, "crms", name)),
  });
  return (
    <FormDialog
      form={form}
      title={t("Connect {title}", { title: offer.title })}
      size="lg"
      submitLabel={t("Connect")}
      onClose={onClose}
    >
      <AccessFields offer={offer} needsSecrets />
      <UseFields offer={offer} />
    </FormDialog>
  );
}
