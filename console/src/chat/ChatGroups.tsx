import { MessagesSquare } from "lucide-react";
import { type Schemas, api, useTenant } from "../api";
import { t } from "../i18n";
import { MultiPickerField, TextField } from "../kit";
import { NAME_HELP, nameError, toName } from "../pbx/names";
import { useExtensionLabel } from "../pbx/useExtensionLabel";
import { ResourceTable } from "../system/ResourceTable";

type Group = Schemas["ChatGroup"];

const PATH = "/v1/tenants/{tenant}/chat-groups/{key}";

const groupNameError = (name?: string) =>
  nameError(name) || (!/^[a-z]/i.test(toName(name)) && t("Start with a letter."));

function Fields({ isNew }: { isNew: boolean }) {
  return (
    <>
      {isNew && (
        <TextField
          name="name"
          label={t("Name")}
          description={t("Phones write to the group by this name. {nameHelp}", { nameHelp: NAME_HELP })}
          required
        />
      )}
      <TextField name="title" label={t("Title")} description={t("The chat shows it in place of the name.")} />
      <MultiPickerField
        name="members"
        kind="extension"
        label={t("Members")}
        description={t("A new member sees the messages that are sent from now on.")}
      />
    </>
  );
}

export default function ChatGroups() {
  const tenant = useTenant();
  const labelOf = useExtensionLabel();
  const save = (group: Group, isNew: boolean) => {
    const name = toName(group.name);
    return (isNew ? api.create : api.put)(PATH, { path: { tenant, key: name }, body: { ...group, name } });
  };
  return (
    <ResourceTable<Group>
      isPage
      list="/v1/tenants/{tenant}/chat-groups"
      tenant={tenant}
      label={t("Chat groups")}
      texts={{
        add: t("Add chat group"),
        saved: t("Chat group saved"),
        deleted: t("Chat group deleted"),
        confirmDelete: (name) => t("Delete chat group {name}?", { name }),
        edit: (name) => t("Edit chat group {name}", { name }),
        empty: t("No chat groups yet"),
      }}
      description={t("Conversations for a team. Only a group's members read its messages.")}
      icon={MessagesSquare}
      keyOf={(group) => group.name}
      labelOf={({ name = "", title }) => title || name}
      columns={[
        { header: t("Name"), sort: "name", cell: ({ name }) => name },
        { header: t("Title"), secondary: true, cell: ({ title }) => title },
        { header: t("Members"), cell: ({ members = [] }) => members.map((member) => labelOf(member)).join(", ") },
      ]}
      blank={{}}
      validate={(group, saved) => ({ name: !saved && groupNameError(group.name) })}
      save={save}
      remove={(key) => api.delete(PATH, { path: { tenant, key } })}
      absence={t("Colleagues can already chat in pairs. Add a group for a team.")}
      removal={t("Its members can no longer read its messages, even if you add a group of the same name.")}
      fields={(_, isNew) => <Fields isNew={isNew} />}
    />
  );
}
