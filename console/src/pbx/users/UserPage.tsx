import { Alert, Text } from "@mantine/core";
import { api, useGet, useSession, useTenant } from "../../api";
import { useManages } from "../../customers/account";
import { rich, t } from "../../i18n";
import { Form, Loaded, Page, Section, TextLink, tenantPath, useForm, useParam } from "../../kit";
import { May } from "../../kit/rights";
import { ViewAsButton } from "../../system/access/ViewAsButton";
import { DeleteButton } from "../DeleteButton";
import { Access } from "./Access";
import { USER, type User, UserFields, toBody } from "./user";

function UserForm({ user, isSelf }: { user: User; isSelf: boolean }) {
  const path = { tenant: useTenant(), key: user.email ?? "" };
  const form = useForm({
    initial: user,
    draft: `users/${path.tenant}/${path.key}`,
    onSubmit: (values) => api.put(USER, { path, body: toBody(values) }),
    success: t("User saved"),
  });
  const { role, extension } = form.values;
  return (
    <Form needs={`PUT ${USER}`} form={form}>
      <Section title={t("Profile")}>
        <UserFields />
        {isSelf && role !== user.role && (
          <Alert color="yellow">{t("You will lose your administrator rights at once.")}</Alert>
        )}
        {(extension ?? "") !== (user.extension ?? "") && (
          <Alert color="yellow">
            {isSelf ? t("Changing the extension logs you out.") : t("Changing the extension logs the user out.")}
          </Alert>
        )}
      </Section>
    </Form>
  );
}

export default function UserPage() {
  const [tenant, email] = [useTenant(), useParam("email")];
  const path = { tenant, key: email };
  const query = useGet(USER, { path });
  const [session, manages] = [useSession(), useManages(tenant)];
  const isSelf = session.email === email && !session.viewed;
  const deletion = query.data && !isSelf && (
    <May to={`DELETE ${USER}`}>
      <DeleteButton
        what={t("user {email}", { email })}
        message={t("The user can no longer log in. The extension stays.")}
        page="users"
        remove={() => api.delete(USER, { path })}
      />
    </May>
  );
  return (
    <Page
      width="narrow"
      history={{ kind: "user", key: email }}
      title={query.data?.name || email}
      description={query.data?.name && email}
      breadcrumbs={[{ label: t("Users"), href: tenantPath(tenant, "users") }]}
      actions={
        <>
          {deletion}
          {query.data && manages && <ViewAsButton tenant={tenant} email={email} />}
        </>
      }
    >
      <Loaded query={query}>
        {(user) => (
          <>
            <UserForm user={user} isSelf={isSelf} />
            {isSelf ? (
              <Text size="sm" c="dimmed">
                {rich("Change your own password and two-factor authentication in <link>your account</link>.", {
                  link: (text) => <TextLink href="/account">{text}</TextLink>,
                })}
              </Text>
            ) : (
              <Access user={user} />
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}
