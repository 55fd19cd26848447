// A tenant's failed emergency calls and the warnings about its settings. Its overview shows them too.

import { Alert, List, Stack } from "@mantine/core";
import { Siren, TriangleAlert } from "lucide-react";
import { errorText, useTenant } from "../api";
import { useManages } from "../customers/account";
import { TextLink, plural, tenantPath } from "../kit";
import type { Emergency } from "./queries";

/** The API words its warnings for an apply file. */
const REWORDINGS: [RegExp, string][] = [
  [/^tenant \S+ has no location .*/, "There is no location, so emergency calls may carry no address"],
  [/^tenant \S+ (extension \S+) has no location .*/, "$1 has no location, and there is no default location"],
  [/^tenant \S+ main_number /, "The main number "],
  [/^tenant \S+ default_location /, "The default location "],
  [/^location [^/]+\/(\S+) callback /, "The callback number of location $1 "],
  [/^tenant \S+: /, ""],
];

function Warning({ warning }: { warning: string }) {
  const tenant = useTenant();
  const manages = useManages(tenant);
  if (!/^tenant \S+ has no emergency numbers/.test(warning)) {
    return errorText(REWORDINGS.reduce((text, [pattern, words]) => text.replace(pattern, words), warning));
  }
  return (
    <>
      Emergency calls do not work, because there are no dial rules.{" "}
      {manages ? (
        <TextLink href={tenantPath(tenant, "settings")}>Add them in the settings</TextLink>
      ) : (
        "Ask your provider to add them."
      )}
    </>
  );
}

/** `isLinked` adds links to the page "Emergency calls". */
export function EmergencyNotices({ view: { warnings, calls }, isLinked }: { view: Emergency; isLinked?: boolean }) {
  const page = tenantPath(useTenant(), "emergency");
  const failed = calls.filter(({ failure }) => failure);
  const callers = [...new Set(failed.map(({ extension }) => extension))].join(", ");
  return (
    <>
      {failed.length > 0 && (
        <Alert color="red" icon={<Siren size={18} />} title={`${plural(failed.length, "emergency call")} failed`}>
          In the last hour, extension {callers} did not reach the emergency service. Check on the caller.{" "}
          {isLinked && <TextLink href={page}>See the calls</TextLink>}
        </Alert>
      )}
      {warnings.length > 0 && (
        <Alert color="yellow" role="status" icon={<TriangleAlert size={18} />} title="Emergency calls need attention">
          <Stack gap={4} align="flex-start">
            <List size="sm">
              {warnings.map((warning) => (
                <List.Item key={warning}>
                  <Warning warning={warning} />
                </List.Item>
              ))}
            </List>
            {isLinked && <TextLink href={page}>Set up emergency calls</TextLink>}
          </Stack>
        </Alert>
      )}
    </>
  );
}
