import { type Schemas, api, useGet, useTenant } from "../../api";
import { t } from "../../i18n";
import { Form, Loaded, Page, Section, TextField, tenantPath, useField, useForm } from "../../kit";
import { useNavigate, useParam } from "../../kit";
import { May } from "../../kit/rights";
import { DeleteButton } from "../DeleteButton";
import { NEW, toKey } from "../names";
import { KeyEditor } from "./KeyEditor";
import type { Key } from "./keys";
import { KEY_PROFILES } from "./models";

type Profile = Schemas["KeyProfile"];

const PATH = `${KEY_PROFILES}/{key}` as const;
const MODULES_MAX = 6;
const BLANK: Profile = {};

function Keys() {
  const { value = [], error, onChange } = useField<Key[]>("keys", { label: t("Keys") });
  return <KeyEditor keys={value} onChange={onChange} error={error} modules={MODULES_MAX} />;
}

function ProfileForm({ profile }: { profile: Profile }) {
  const [tenant, navigate] = [useTenant(), useNavigate()];
  const form = useForm<Profile>({
    initial: profile,
    draft: `key-profiles/${tenant}/${profile.name ?? NEW}`,
    onSubmit: (body) =>
      profile.name
        ? api.put(PATH, { path: { tenant, key: profile.name }, body })
        : api.create(PATH, { path: { tenant, key: toKey(body.display_name) || "keys" }, body }, "display_name"),
    success: t("Key profile saved"),
    onSuccess: () => navigate(tenantPath(tenant, "key-profiles")),
  });
  return (
    <Form needs={`PUT ${PATH}`} form={form}>
      <Section title={t("Key profile")}>
        <TextField name="display_name" label={t("Name")} placeholder={profile.name} required={!profile.name} />
      </Section>
      <Keys />
    </Form>
  );
}

export default function KeyProfilePage() {
  const [tenant, name] = [useTenant(), useParam("name")];
  const path = { tenant, key: name };
  const query = useGet(PATH, { path, enabled: name !== "" });
  const title = query.data?.display_name || name;
  const deletion = query.data && (
    <May to={`DELETE ${PATH}`}>
      <DeleteButton
        what={t("key profile {name}", { name: title })}
        message={t("A profile that a phone uses cannot be deleted.")}
        page="key-profiles"
        remove={() => api.delete(PATH, { path })}
      />
    </May>
  );
  return (
    <Page
      width="narrow"
      history={{ kind: "key_profile", key: name }}
      title={title || t("Add key profile")}
      breadcrumbs={[{ label: t("Key profiles"), href: tenantPath(tenant, "key-profiles") }]}
      actions={deletion}
    >
      {name ? (
        <Loaded query={query}>{(profile) => <ProfileForm profile={profile} />}</Loaded>
      ) : (
        <ProfileForm profile={BLANK} />
      )}
    </Page>
  );
}
