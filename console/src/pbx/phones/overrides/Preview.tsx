import { Button, Code, Text } from "@mantine/core";
import { useState } from "react";
import { useGet, useTenant } from "../../../api";
import { Loaded, Section, TextLink, tenantPath } from "../../../kit";

export const CONFIGURATION = "/v1/tenants/{tenant}/devices/{key}/configuration";

/** The file that a phone gets, for operators. */
export function Preview({ mac }: { mac: string }) {
  const tenant = useTenant();
  const [isShown, setShown] = useState(false);
  const query = useGet(CONFIGURATION, { path: { tenant, key: mac }, enabled: isShown });
  const toggle = (
    <Button variant="default" size="xs" onClick={() => setShown(!isShown)}>
      {isShown ? "Hide file" : "Show file"}
    </Button>
  );
  return (
    <Section title="Configuration file" actions={toggle}>
      <Text size="sm">
        Change its settings with <TextLink href={tenantPath(tenant, "phone-overrides")}>phone overrides</TextLink>.
      </Text>
      {isShown && (
        <Loaded query={query}>
          {({ file, text }) => (
            <Code block mah={480} tabIndex={0} title={file}>
              {text}
            </Code>
          )}
        </Loaded>
      )}
    </Section>
  );
}
