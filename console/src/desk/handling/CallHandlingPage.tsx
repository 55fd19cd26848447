import { PhoneForwarded } from "lucide-react";
import type { ReactElement } from "react";
import { useMay, useTenant } from "../../api";
import { EmptyState, Page, Picker, Section, useUrlState } from "../../kit";
import { CallHandlingForm } from "../CallHandlingForm";
import { useTenantPhone } from "../useTenantPhone";

export default function CallHandlingPage(): ReactElement {
  const tenant = useTenant();
  const own = useTenantPhone(tenant)?.extension;
  const isAdmin = useMay()("PUT /v1/tenants/{tenant}/extensions/{key}");
  const [chosen, choose] = useUrlState("extension", own);
  const extension = isAdmin ? chosen : own;
  const picker = <Picker kind="extension" label="Extension" value={chosen} onChange={(next) => choose(next ?? null)} />;
  return (
    <Page
      title="Call handling"
      description={`What happens to calls for ${extension ? `extension ${extension}` : "an extension"}.`}
      width="narrow"
      actions={isAdmin && picker}
    >
      {extension ? (
        <CallHandlingForm key={extension} tenant={tenant} extension={extension} />
      ) : (
        <Section>
          <EmptyState
            icon={PhoneForwarded}
            title="Choose an extension"
            description="Its forwarding, do not disturb and blocked callers appear here."
          />
        </Section>
      )}
    </Page>
  );
}
