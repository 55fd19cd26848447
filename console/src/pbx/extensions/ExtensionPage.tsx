import { Suspense, lazy } from "react";
import { api, useGet, useIsLimited, useMay, useSession, useTenant } from "../../api";
import { CallHandlingForm } from "../../desk/CallHandlingForm";
import { t } from "../../i18n";
import { LinkButton, Loaded, Loading, Page, PageTabs, tenantPath, useParam } from "../../kit";
import { DeleteButton } from "../DeleteButton";
import { RemoveButton } from "../people/RemoveButton";
import { EXTENSION, RegistrationBadge } from "./extension";
import { ExtensionSettings } from "./ExtensionSettings";

const ChangeTable = lazy(() => import("../../changes/ChangeTable"));
const Diagnosis = lazy(() => import("./Diagnosis"));
const Greetings = lazy(() => import("../mailboxes/Greetings").then((module) => ({ default: module.Greetings })));
const PhoneSetup = lazy(() => import("./PhoneSetup").then((module) => ({ default: module.PhoneSetup })));

export default function ExtensionPage() {
  const [tenant, number] = [useTenant(), useParam("number")];
  const { role } = useSession();
  const path = { tenant, key: number };
  const query = useGet(EXTENSION, { path });
  const [may, isLimited] = [useMay(), useIsLimited()];
  const mayEdit = may(`PUT ${EXTENSION}`) && !isLimited;
  const seesHandling = isLimited ? may("GET /v1/tenants/{tenant}/reach/{extension}") && role !== "supervisor" : mayEdit;
  const actions = (
    <>
      {!query.data?.pbx && <RemoveButton number={number} />}
      {mayEdit && (
        <DeleteButton
          what={t("extension {number}", { number })}
          message={t("Its phones stop working. You can restore it from the trash.")}
          page="extensions"
          remove={() => api.delete(EXTENSION, { path })}
        />
      )}
      <LinkButton href={`${tenantPath(tenant, "history")}?extension=${number}`} variant="default">
        {t("View calls")}
      </LinkButton>
    </>
  );
  return (
    <Page
      width="narrow"
      title={query.data?.name ? `${number} – ${query.data.name}` : t("Extension {number}", { number })}
      breadcrumbs={[{ label: t("Extensions"), href: tenantPath(tenant, "extensions") }]}
      badge={query.data && <RegistrationBadge extension={query.data} />}
      actions={query.data && actions}
    >
      <Loaded query={query}>
        {(extension) => (
          <PageTabs
            tabs={[
              { value: "settings", label: t("Settings"), content: <ExtensionSettings extension={extension} /> },
              seesHandling && {
                value: "handling",
                label: t("Call handling"),
                content: <CallHandlingForm tenant={tenant} extension={number} />,
              },
              mayEdit && {
                value: "greetings",
                label: t("Greetings"),
                content: (
                  <Suspense fallback={<Loading />}>
                    <Greetings mailbox={number} />
                  </Suspense>
                ),
              },
              {
                value: "phones",
                label: t("Phone setup"),
                content: (
                  <Suspense fallback={<Loading />}>
                    <PhoneSetup extension={extension} />
                  </Suspense>
                ),
              },
              may("GET /v1/tenants/{tenant}/registrations/refused") &&
                role !== "supervisor" && {
                  value: "diagnosis",
                  label: t("Diagnosis"),
                  content: (
                    <Suspense fallback={<Loading />}>
                      <Diagnosis extension={extension} />
                    </Suspense>
                  ),
                },
              may("GET /v1/tenants/{tenant}/changes") && {
                value: "history",
                label: t("History"),
                content: (
                  <Suspense fallback={<Loading />}>
                    <ChangeTable of={{ kind: "extension", key: number }} />
                  </Suspense>
                ),
              },
            ]}
          />
        )}
      </Loaded>
    </Page>
  );
}
