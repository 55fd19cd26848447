import { Button, Group, Text } from "@mantine/core";
import { Music, Plus } from "lucide-react";
import { useState } from "react";
import { type Schemas, api, apiUrl, download, useMay, useTenant } from "../../api";
import { t } from "../../i18n";
import {
  AudioPlayer,
  ConfirmButton,
  DataTable,
  Page,
  RESTORABLE,
  formatBytes,
  formatDateTime,
  useAction,
} from "../../kit";
import { labelOf } from "../../kit/names";
import { May } from "../../kit/rights";
import { isCachedSpeech } from "../../speech/shared";
import { isDocument } from "../names";
import { explainInUse } from "../refusal";
import { RenameButton } from "../RenameButton";
import GreetingDialog from "./GreetingDialog";
import { HoldMusic } from "./HoldMusic";

const FILE = "/v1/tenants/{tenant}/objects/{name}";

function Name({ file: { name, display_name, text } }: { file: Schemas["ObjectView"] }) {
  return (
    <>
      {isCachedSpeech(name) ? t("Spoken by a call flow") : display_name || name}
      {text && (
        <Text size="xs" c="dimmed" maw={420} lineClamp={2}>
          {text}
        </Text>
      )}
    </>
  );
}

function Actions({ file, onReplace }: { file: Schemas["ObjectView"]; onReplace?: () => void }) {
  const [name, label] = [file.name, labelOf(file)];
  const path = { tenant: useTenant(), name };
  const url = apiUrl(FILE, { path });
  const saving = useAction(() => download(url, isDocument(name) ? name : `${name}.wav`));
  return (
    <May to={`GET ${FILE}`}>
      <Group gap="xs" justify="flex-end">
        {!isDocument(name) && <AudioPlayer url={url} label={label} />}
        <Button size="xs" variant="default" loading={saving.isPending} onClick={() => saving.run()}>
          {t("Download")}
        </Button>
        {onReplace && (
          <>
            {!isCachedSpeech(name) && (
              <>
                <RenameButton size="xs" name={label} save={(body) => api.put(`${FILE}/display-name`, { path, body })} />
                <Button size="xs" variant="default" onClick={onReplace}>
                  {t("Replace")}
                </Button>
              </>
            )}
            <ConfirmButton
              size="xs"
              title={
                isCachedSpeech(name)
                  ? t("Delete this audio? The next call creates it again.")
                  : t("Delete {name}?", { name: label })
              }
              message={RESTORABLE}
              success={t("File deleted")}
              onConfirm={() => api.delete(FILE, { path }).catch(explainInUse)}
            >
              {t("Delete")}
            </ConfirmButton>
          </>
        )}
      </Group>
    </May>
  );
}

export default function GreetingList() {
  const tenant = useTenant();
  const mayEdit = useMay()(`PUT ${FILE}`);
  const [dialog, setDialog] = useState<{ replaces?: string; text?: string }>();
  const add = mayEdit && (
    <Button leftSection={<Plus size={16} />} onClick={() => setDialog({})}>
      {t("Add greeting")}
    </Button>
  );
  return (
    <Page
      title={t("Greetings and music")}
      description={t("Audio for IVR menus, voicemail, queues and music on hold.")}
      actions={add}
    >
      <HoldMusic />
      <DataTable
        list="/v1/tenants/{tenant}/objects"
        label={t("Greetings")}
        rowKey={({ name, hash }) => `${name}/${hash}`}
        search={t("Name")}
        csv={["name", "bytes", "created"]}
        columns={[
          { header: t("Name"), sort: "name", cell: (file) => <Name file={file} /> },
          { header: t("Size"), sort: "bytes", secondary: true, cell: ({ bytes }) => formatBytes(bytes) },
          { header: t("Uploaded"), sort: "created", secondary: true, cell: ({ created }) => formatDateTime(created) },
          {
            header: "",
            cell: (file) => (
              <Actions
                file={file}
                onReplace={mayEdit ? () => setDialog({ replaces: file.name, text: file.text }) : undefined}
              />
            ),
          },
        ]}
        empty={{
          icon: Music,
          title: t("No greetings yet"),
          description: t("Callers hear the built-in prompts until you upload a file or record your own greeting."),
        }}
      />
      {dialog && <GreetingDialog tenant={tenant} {...dialog} allowPdf onClose={() => setDialog(undefined)} />}
    </Page>
  );
}
