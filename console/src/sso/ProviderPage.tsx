import { Alert, Button, Code } from "@mantine/core";
import { CircleAlert, Users } from "lucide-react";
import { useState } from "react";
import { type Schemas, request, useUrl } from "../api";
import { t } from "../i18n";
import { ConfirmButton, CopyField, DescriptionList, Loaded, Page, ROLE_LABELS, Section, UrlTable } from "../kit";
import { sentence, toast, useAction, useNavigate, useParam } from "../kit";
import { Url } from "../webhooks/WebhookList";
import { type Provider, ProviderDialog, RedirectUri, useProviders } from "./provider";
import { ProviderBadge, domainsText } from "./ProviderList";

function Settings({ url, provider }: { url: string; provider: Provider }) {
  const [isEditing, setEditing] = useState(false);
  const [{ tenant, page }, navigate] = [useProviders(), useNavigate()];
  const { name = "", default_role: role } = provider;
  const actions = (
    <>
      <Button variant="default" onClick={() => setEditing(true)}>
        {t("Edit")}
      </Button>
      <ConfirmButton
        title={t("Delete identity provider {name}?", { name: provider.label || name })}
        message={t("Its users stay, and need a password or a login link from then on.")}
        success={t("Identity provider deleted")}
        onConfirm={() => request("DELETE", url).then(() => navigate(page))}
      >
        {t("Delete")}
      </ConfirmButton>
    </>
  );
  return (
    <Section title={t("Settings")} actions={actions}>
      <DescriptionList
        items={[
          { label: t("Issuer URL"), value: <Url url={provider.issuer} /> },
          { label: t("Client ID"), value: <Code>{provider.client_id}</Code> },
          { label: t("E-mail domains"), value: domainsText(provider) },
          { label: t("Role of new users"), value: role ? ROLE_LABELS[role] : t("No users are created") },
          {
            label: t("Addresses"),
            value: provider.trust_email ? t("Trusted in these domains") : t("Must be verified"),
          },
          { label: t("Password login"), value: provider.disable_passwords ? t("Off") : t("On") },
        ]}
      />
      <RedirectUri tenant={tenant} name={name} />
      {tenant && (
        <CopyField
          label={t("Login page")}
          description={t("Give this link to your users. It shows your login button at once.")}
          value={`${location.origin}/?sso=${tenant}`}
        />
      )}
      {isEditing && (
        <ProviderDialog saved={provider} onSaved={() => setEditing(false)} onClose={() => setEditing(false)} />
      )}
    </Section>
  );
}

function LinkedUsers({ url }: { url: string }) {
  const unlink = ({ email }: Schemas["IdentityLinkView"]) => (
    <ConfirmButton
      size="xs"
      title={t("Unlink {email}?", { email })}
      message={t("The user stays. The next person who logs in with this verified address is linked to the user.")}
      success={t("User unlinked")}
      onConfirm={() => request("DELETE", `${url}/links/${encodeURIComponent(email)}`)}
    >
      {t("Unlink")}
    </ConfirmButton>
  );
  return (
    <Section
      title={t("Linked users")}
      description={t("The first login links a user to one account at the identity provider.")}
    >
      <UrlTable<Schemas["IdentityLinkView"]>
        url={`${url}/links`}
        label={t("Linked users")}
        search={t("E-mail address")}
        csv={false}
        rowKey={({ email }) => email}
        columns={[
          { header: t("E-mail address"), cell: ({ email }) => email },
          { header: "", cell: unlink },
        ]}
        empty={{ icon: Users, title: t("Nobody has logged in yet") }}
      />
    </Section>
  );
}

export default function ProviderPage() {
  const name = useParam("name");
  const { page, urlOf } = useProviders();
  const url = urlOf(name);
  const query = useUrl<Provider>(url);
  const test = useAction(() => request<Schemas["IdentityProviderTestView"]>("POST", `${url}/test`), {
    onSuccess: ({ error }) =>
      error
        ? toast.warning(sentence(error))
        : toast.success(t("The issuer responds. Log in to test the client secret.")),
  });
  const testButton = (
    <Button loading={test.isPending} onClick={() => test.run()}>
      {t("Test connection")}
    </Button>
  );
  return (
    <Page
      history={{ kind: "identity_provider", key: name }}
      title={query.data?.label || name}
      width="narrow"
      breadcrumbs={[{ label: t("Single sign-on"), href: page }]}
      badge={query.data && <ProviderBadge provider={query.data} />}
      actions={query.data && testButton}
    >
      <Loaded query={query}>
        {(provider) => (
          <>
            {Boolean(provider.last_error) && (
              <Alert color="red" icon={<CircleAlert size={18} />} title={t("The last login or test failed")}>
                {sentence(provider.last_error)}
              </Alert>
            )}
            <Settings url={url} provider={provider} />
            <LinkedUsers url={url} />
          </>
        )}
      </Loaded>
    </Page>
  );
}
