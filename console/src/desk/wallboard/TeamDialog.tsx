// The agents of one queue: their logins, and adding and removing them.

import { Modal, Stack } from "@mantine/core";
import { type Schemas, api } from "../../api";
import { t } from "../../i18n";
import { ConfirmButton, Form, MultiPickerField, SimpleTable, useForm } from "../../kit";
import { useName } from "../../kit/names";
import { partyLabel } from "../../phone";
import { QueueLogin } from "../workplace/controls";

const MEMBER = "/v1/tenants/{tenant}/queues/{queue}/agents/{extension}";

type Agent = Schemas["AgentView"];

interface Props {
  tenant: string;
  queue: string;
  members: Agent[];
  onClose: () => void;
}

const nameOf = ({ name, extension }: Agent) => partyLabel({ name, number: extension });

export default function TeamDialog({ tenant, queue, members, onClose }: Props) {
  const form = useForm<{ added?: string[] }>({
    initial: {},
    onSubmit: async ({ added = [] }) => {
      for (const extension of added) await api.put(MEMBER, { path: { tenant, queue, extension } });
    },
  });
  const login = (agent: Agent) => (
    <QueueLogin {...{ tenant, agent, queue }} aria-label={`${t("Logged in")}: ${nameOf(agent)}`} />
  );
  const remove = (agent: Agent) => (
    <ConfirmButton
      size="xs"
      title={t("Remove {name}?", { name: nameOf(agent) })}
      message={t("The agent leaves this queue, and loses the tier and skills in it.")}
      onConfirm={() => api.delete(MEMBER, { path: { tenant, queue, extension: agent.extension } })}
    >
      {t("Remove")}
    </ConfirmButton>
  );
  return (
    <Modal opened size="lg" title={useName("queue", queue)} onClose={onClose}>
      <Stack>
        <Form form={form} submitLabel={t("Add")}>
          <MultiPickerField name="added" kind="extension" label={t("New agents")} required />
        </Form>
        <SimpleTable
          label={t("Agents")}
          rows={members}
          rowKey={({ extension }) => extension}
          columns={[
            { header: t("Agent"), cell: nameOf },
            { header: t("Logged in"), cell: login },
            { header: "", cell: remove },
          ]}
        />
      </Stack>
    </Modal>
  );
}
