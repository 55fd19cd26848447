import { apiUrl, useTenant } from "../api";
import { t } from "../i18n";
import { Page } from "../kit";
import { CertificateTable } from "./CertificateTable";

export default function TenantCertificates() {
  const url = apiUrl("/v1/tenants/{tenant}/certificates", { path: { tenant: useTenant() } });
  return (
    <Page
      title={t("Certificates")}
      description={t("A name needs a certificate for encrypted connections. Point it at your provider's servers first.")}
    >
      <CertificateTable key={url} url={url} />
    </Page>
  );
}
