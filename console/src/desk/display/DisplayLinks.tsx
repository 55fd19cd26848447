import { Modal, Stack, Text } from "@mantine/core";
import { useState } from "react";
import { type Schemas, api, publicLink, useAll, useTenant } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, CopyField, FieldRow, Form, MultiPickerField, SimpleTable, TextField, useForm } from "../../kit";
import { useNames } from "../../kit/names";

const LINKS = "/v1/tenants/{tenant}/display-links";

type Link = Schemas["DisplayLinkView"];

export default function DisplayLinks({ onClose }: { onClose: () => void }) {
  const [tenant, names] = [useTenant(), useNames()];
  const links = useAll(LINKS, { path: { tenant } }).data ?? [];
  const [created, setCreated] = useState<Link>();
  const form = useForm<Schemas["DisplayLinkBody"], Link>({
    initial: { name: "" },
    onSubmit: (body) => api.post(LINKS, { path: { tenant }, body }),
    onSuccess: setCreated,
  });
  const revoke = async (id: string) => {
    await api.delete(`${LINKS}/{id}`, { path: { tenant, id } });
    if (id === created?.id) setCreated(undefined);
  };
  const button = ({ id, name }: Link) => (
    <ConfirmButton
      size="xs"
      title={t("Revoke the link {name}?", { name })}
      message={t("Its displays stop within seconds.")}
      onConfirm={() => revoke(id)}
    >
      {t("Revoke")}
    </ConfirmButton>
  );
  const queuesOf = ({ queues }: Link) => queues.map((key) => names("queue", key)).join(", ") || t("All queues");
  return (
    <Modal opened size="lg" title={t("Display links")} closeOnClickOutside={false} onClose={onClose}>
      <Stack>
        <Text size="sm">{t("A link shows the wallboard without a login. It names agents, but no callers.")}</Text>
        {links.length > 0 && (
          <SimpleTable
            label={t("Display links")}
            rows={links}
            rowKey={({ id }) => id}
            columns={[
              { header: t("Name"), cell: ({ name }) => name },
              { header: t("Queues"), cell: queuesOf },
              { header: "", cell: button },
            ]}
          />
        )}
        {created?.url && (
          <CopyField
            label={created.name}
            description={t("Copy it now. It is shown only once.")}
            value={publicLink(created.url)}
          />
        )}
        <Form form={form} submitLabel={t("Create link")}>
          <FieldRow>
            <TextField name="name" label={t("Name")} required data-autofocus />
            <MultiPickerField
              name="queues"
              kind="queue"
              label={t("Queues")}
              placeholder={form.values.queues?.length ? undefined : t("All queues")}
            />
          </FieldRow>
        </Form>
      </Stack>
    </Modal>
  );
}
