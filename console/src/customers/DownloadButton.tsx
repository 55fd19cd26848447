import { Button } from "@mantine/core";
import { Download } from "lucide-react";
import { useAction } from "../kit";

interface Props {
  /** Names the file for screen readers, such as "invoice 17". */
  what: string;
  onDownload: () => Promise<unknown>;
  children: string;
}

/** A small button for a table row that fetches a file. */
export function DownloadButton({ what, onDownload, children }: Props) {
  const action = useAction(onDownload);
  return (
    <Button
      size="xs"
      variant="default"
      leftSection={<Download size={14} />}
      aria-label={`${children}: ${what}`}
      loading={action.isPending}
      onClick={() => action.run()}
    >
      {children}
    </Button>
  );
}
