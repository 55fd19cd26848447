import { Button } from "@mantine/core";
import { Link2 } from "lucide-react";
import type { ReactNode } from "react";
import { type Schemas, api, publicLink, useTenant } from "../api";
import { CopyField, useAction } from "../kit";
import { May } from "../kit/rights";

interface Props {
  /** Is added to the link, for a device that does not choose its file itself. */
  file?: string;
  label: string;
  /** The button's label. */
  action: string;
  token: Schemas["TokenBody"];
  /** How to use the link. */
  description: ReactNode;
  disabled?: boolean;
}

/** A button that creates a secret link, and then shows it for copying. The server cannot show it again. */
export function LinkCreator({ file = "", label, action, token, description, disabled }: Props) {
  const tenant = useTenant();
  const link = useAction(() => api.post("/v1/tenants/{tenant}/tokens", { path: { tenant }, body: token }));
  if (link.data?.url)
    return <CopyField label={label} value={publicLink(link.data.url) + file} description={description} />;
  return (
    <May to="POST /v1/tenants/{tenant}/tokens">
      <Button
        variant="default"
        w="fit-content"
        leftSection={<Link2 size={15} />}
        disabled={disabled}
        loading={link.isPending}
        onClick={() => link.run()}
      >
        {action}
      </Button>
    </May>
  );
}
