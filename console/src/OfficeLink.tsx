// Creates a tenant's provisioning link, for DHCP option 66.

import { Alert, Button, Code, Group } from "@mantine/core";
import { useState } from "react";
import { useApi } from "./api";

/** `path` is that of the tenant's devices: /v1/tenants/NAME/devices. */
export function OfficeLink({ path }: { path: string }) {
  const api = useApi();
  const [url, setUrl] = useState("");
  const [refused, setRefused] = useState("");
  const create = async () => {
    const tenant = decodeURIComponent(path.split("/")[3] ?? "");
    setRefused("");
    try {
      setUrl((await api.ask<{ url: string }>("/v1/tokens", "POST", { tenant, provisioning: true })).url);
    } catch (error) {
      setRefused((error as Error).message);
    }
  };
  return (
    <>
      <Group>
        <Button variant="default" onClick={create}>
          Create a provisioning link
        </Button>
      </Group>
      {url && (
        <Alert color="green">
          Put <Code>{url}</Code> into DHCP option 66. The link works once for each new phone, and is not shown again.
        </Alert>
      )}
      {refused && <Alert color="red">{refused}</Alert>}
    </>
  );
}
