// The page and the form that ring groups, business hours, queues and conferences share.

import { Plus } from "lucide-react";
import { type ReactNode, useContext } from "react";
import { api, apiUrl, useMay, useMayAdminister, useTenant, useUrl } from "../../api";
import { t } from "../../i18n";
import {
  ConfirmButton,
  FieldRow,
  Form,
  type FormErrors,
  type FormState,
  LinkButton,
  Page,
  Section,
  TextField,
} from "../../kit";
import { tenantPath, useForm, useNavigate, useParam, useUrlState } from "../../kit";
import { NEW, toDisplayName, toKey } from "../names";
import { join } from "./destination";
import { InPlaceContext } from "./inPlace";
import { createWithNumber, deleteWithNumbers, identityErrors } from "./numbers";
import { NumbersSection } from "./NumbersSection";

const PATHS = {
  flow: "/v1/tenants/{tenant}/flows/{key}",
  queue: "/v1/tenants/{tenant}/queues/{key}",
  ring_group: "/v1/tenants/{tenant}/ring-groups/{key}",
  room: "/v1/tenants/{tenant}/rooms/{key}",
  rota: "/v1/tenants/{tenant}/rotas/{key}",
} as const;

/** A type of named resource that a number can route to. */
export interface Routed {
  kind: keyof typeof PATHS;
  texts: Record<"add" | "create" | "untitled" | "saved" | "deleted", string> & {
    confirmDelete: (name: string) => string;
  };
  title: string;
  /** The list's path below the tenant. */
  page: string;
}

/** The name in the page's path or of the dialog, or undefined on the page that creates a resource. */
export function useSavedName(): string | undefined {
  const inPath = useParam("name") || undefined;
  return useContext(InPlaceContext)?.name ?? inPath;
}

/** The call flow's step that the page's URL or the dialog names. */
export function useEditedStep(): string | undefined {
  const inUrl = useUrlState("step")[0] || undefined;
  return useContext(InPlaceContext)?.step ?? inUrl;
}

/** The display name of the saved resource, which the page loads anyway. Without one, it is the key. */
function useSavedLabel({ kind }: Routed): string | undefined {
  const path = { tenant: useTenant(), key: useSavedName() };
  const { data } = useUrl<{ display_name?: string }>(apiUrl(PATHS[kind], { path }), { enabled: Boolean(path.key) });
  return path.key && (data?.display_name || path.key);
}

export function AddButton({ type }: { type: Routed }) {
  const href = tenantPath(useTenant(), type.page, NEW);
  if (!useMayAdminister(`PUT ${PATHS[type.kind]}`)) return null;
  return (
    <LinkButton href={href} leftSection={<Plus size={16} />}>
      {type.texts.add}
    </LinkButton>
  );
}

interface PageProps {
  type: Routed;
  actions?: ReactNode;
  children: ReactNode;
}

export function RoutedPage(props: PageProps): ReactNode {
  return useContext(InPlaceContext) ? props.children : <WholePage {...props} />;
}

function WholePage({ type, actions, children }: PageProps) {
  const title = useSavedLabel(type);
  const [tenant, name, navigate] = [useTenant(), useSavedName(), useNavigate()];
  const list = tenantPath(tenant, type.page);
  const remove = async (key: string) => {
    await deleteWithNumbers(tenant, join(type.kind, key), () =>
      api.delete(PATHS[type.kind], { path: { tenant, key } }),
    );
    navigate(list);
  };
  const deletion = useMay()(`DELETE ${PATHS[type.kind]}`) && name && (
    <ConfirmButton
      title={type.texts.confirmDelete(title || name)}
      message={t("Its internal numbers are deleted too. You can restore both from the trash.")}
      success={type.texts.deleted}
      onConfirm={() => remove(name)}
    >
      {t("Delete")}
    </ConfirmButton>
  );
  return (
    <Page
      width="narrow"
      history={{ kind: type.kind, key: name }}
      title={title || type.texts.untitled}
      breadcrumbs={[{ label: type.title, href: list }]}
      actions={
        name && (
          <>
            {deletion}
            {actions}
          </>
        )
      }
    >
      {children}
    </Page>
  );
}

interface Options<Values> {
  initial: Values;
  validate?: (values: Values) => FormErrors;
  /** The request's body. */
  toBody: (values: Values) => object;
}

export function useRoutedForm<Values extends object>(type: Routed, { initial, validate, toBody }: Options<Values>) {
  const [tenant, saved, navigate] = [useTenant(), useSavedName(), useNavigate()];
  const [label, step, inPlace] = [useSavedLabel(type), useEditedStep(), useContext(InPlaceContext)];
  return useForm<Values & { name?: string; number?: string }, string>({
    initial: { ...initial, name: label },
    draft: [type.page, tenant, saved ?? NEW, step].filter(Boolean).join("/"),
    validate: (values) => ({
      ...(!saved && identityErrors({ name: toKey(values.name), number: values.number })),
      ...validate?.(values),
    }),
    onSubmit: async ({ number, ...values }) => {
      const key = saved ?? toKey(values.name);
      const shown = { display_name: toDisplayName(key, values.name) };
      const request = { path: { tenant, key }, body: { ...toBody(values as Values), ...shown, name: key } };
      const create = () => api.create(PATHS[type.kind], request);
      await (saved
        ? api.put(PATHS[type.kind], request)
        : createWithNumber(tenant, join(type.kind, key), number, create));
      return key;
    },
    effect: saved
      ? (values) => ({
          url: apiUrl(PATHS[type.kind], { path: { tenant, key: saved } }),
          body: { ...toBody(values), name: saved },
        })
      : undefined,
    success: type.texts.saved,
    onSuccess: (key) => (saved ? inPlace?.close() : navigate(tenantPath(tenant, type.page, key), { replace: true })),
  });
}

export function RoutedForm(props: { type: Routed; form: FormState; children: ReactNode }) {
  const { type, form, children } = props;
  const [tenant, name, navigate] = [useTenant(), useSavedName(), useNavigate()];
  const readOnly = !useMay()(`PUT ${PATHS[type.kind]}`);
  const inPlace = useContext(InPlaceContext);
  if (name) {
    return (
      <>
        {!inPlace && <NumbersSection to={join(type.kind, name)} />}
        <Form form={form} readOnly={readOnly} onCancel={inPlace?.close}>
          <Section>
            <TextField name="name" label={t("Name")} required />
          </Section>
          {children}
        </Form>
      </>
    );
  }
  return (
    <Form form={form} submitLabel={type.texts.create} onCancel={() => navigate(tenantPath(tenant, type.page))}>
      <Section>
        <FieldRow>
          <TextField name="name" label={t("Name")} required />
          <TextField
            name="number"
            label={t("Internal number")}
            description={t("Optional. Colleagues dial it, or transfer calls to it.")}
            inputMode="numeric"
          />
        </FieldRow>
      </Section>
      {children}
    </Form>
  );
}
