// A tenant's failed emergency calls and the warnings about its settings. Its overview shows them too.

import { Alert, List, Stack } from "@mantine/core";
import { Siren, TriangleAlert } from "lucide-react";
import { type Message, useTenant } from "../api";
import { useManages } from "../customers/account";
import { t } from "../i18n";
import { ServerWarning } from "../i18n/ServerText";
import { TextLink, tenantPath } from "../kit";
import type { Emergency } from "./queries";

export function Warning({ warning }: { warning: Message }) {
  const tenant = useTenant();
  const manages = useManages(tenant);
  if (warning.code !== "no_emergency_numbers") return <ServerWarning warning={warning} />;
  return (
    <>
      {t("Emergency calls do not work, because there are no dial rules.")}{" "}
      {manages ? (
        <TextLink href={tenantPath(tenant, "settings")}>{t("Add them in the settings")}</TextLink>
      ) : (
        t("Ask your provider to add them.")
      )}
    </>
  );
}

/** `isLinked` adds links to the page "Emergency calls". */
export function EmergencyNotices({ view, isLinked }: { view: Emergency; isLinked?: boolean }) {
  const { warning_messages: warnings = [], calls } = view;
  const page = tenantPath(useTenant(), "emergency");
  const failed = calls.filter(({ failure }) => failure);
  const callers = [...new Set(failed.map(({ extension }) => extension))].join(", ");
  return (
    <>
      {failed.length > 0 && (
        <Alert
          color="red"
          icon={<Siren size={18} />}
          title={t("{count, plural, one {# emergency call failed} other {# emergency calls failed}}", {
            count: failed.length,
          })}
        >
          {t("In the last hour, extension {callers} did not reach the emergency service. Check on the caller.", {
            callers,
          })}{" "}
          {isLinked && <TextLink href={page}>{t("See the calls")}</TextLink>}
        </Alert>
      )}
      {warnings.length > 0 && (
        <Alert
          color="yellow"
          role="status"
          icon={<TriangleAlert size={18} />}
          title={t("Emergency calls need attention")}
        >
          <Stack gap={4} align="flex-start">
            <List size="sm">
              {warnings.map((warning) => (
                <List.Item key={warning.text}>
                  <Warning warning={warning} />
                </List.Item>
              ))}
            </List>
            {isLinked && <TextLink href={page}>{t("Set up emergency calls")}</TextLink>}
          </Stack>
        </Alert>
      )}
    </>
  );
}
