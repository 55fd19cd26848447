import { PhoneForwarded } from "lucide-react";
import type { ReactElement } from "react";
import { ownExtension, useMay, useSession, useTenant } from "../../api";
import { t } from "../../i18n";
import { EmptyState, Page, Picker, Section, useUrlState } from "../../kit";
import { CallHandlingForm } from "../CallHandlingForm";

export default function CallHandlingPage(): ReactElement {
  const tenant = useTenant();
  const own = ownExtension(useSession(), tenant);
  const isAdmin = useMay()("PUT /v1/tenants/{tenant}/extensions/{key}");
  const [chosen, choose] = useUrlState("extension", own);
  const extension = isAdmin ? chosen : own;
  const picker = (
    <Picker kind="extension" label={t("Extension")} value={chosen} onChange={(next) => choose(next ?? null)} />
  );
  return (
    <Page
      title={t("Call handling")}
      description={
        extension
          ? t("What happens to calls for extension {extension}.", { extension })
          : t("What happens to calls for an extension.")
      }
      width="narrow"
      actions={isAdmin && picker}
    >
      {extension ? (
        <CallHandlingForm key={extension} tenant={tenant} extension={extension} />
      ) : (
        <Section>
          <EmptyState
            icon={PhoneForwarded}
            title={t("Choose an extension")}
            description={t("Its forwarding, do not disturb and blocked callers appear here.")}
          />
        </Section>
      )}
    </Page>
  );
}
