import { ActionIcon, Button, Checkbox, Group, NumberInput, TextInput } from "@mantine/core";
import { ArrowDown, ArrowUp, type LucideIcon, X } from "lucide-react";
import { useState } from "react";
import { type Schemas, useTenant } from "../../api";
import { t } from "../../i18n";
import { MultiPicker, SimpleTable, durationMs, formatPhone, toE164, useField } from "../../kit";
import { useSavedName } from "../routing/RoutedPage";
import { useExtensionLabel } from "../useExtensionLabel";
import { LoginSwitch, useLogins } from "./logins";
import { type Member, isExternal } from "./ringGroup";

type Rules = Schemas["DialRules"] | null | undefined;

export const externalError = (number: string) =>
  !/^\+\d{1,15}$/.test(number) && t("Enter a phone number, such as +442079460000.");

function AddExternal({ rules, onAdd }: { rules: Rules; onAdd: (number: string) => void }) {
  const [typed, setTyped] = useState("");
  const [error, setError] = useState<string | false>(false);
  const add = () => {
    const number = toE164(typed, rules);
    setError(externalError(number));
    if (externalError(number)) return;
    onAdd(number);
    setTyped("");
  };
  return (
    <Group align="flex-start" gap="xs">
      <TextInput
        type="tel"
        aria-label={t("External number")}
        placeholder="+44 7700 900123"
        error={error}
        value={typed}
        onChange={(event) => setTyped(event.currentTarget.value)}
        onKeyDown={(event) => {
          if (event.key !== "Enter") return;
          event.preventDefault();
          add();
        }}
      />
      <Button variant="default" onClick={add}>
        {t("Add external number")}
      </Button>
    </Group>
  );
}

export function Members({ isAtOnce, rules }: { isAtOnce: boolean; rules: Rules }) {
  const { value: members = [], error, onChange } = useField<Member[]>("members", { label: t("Members") });
  const [name, extensionLabel] = [useSavedName(), useExtensionLabel()];
  const logins = useLogins(useTenant(), `ring_group:${name}`, Boolean(name));
  const extensions = members.filter((member) => !isExternal(member)).map(({ to = "" }) => to);
  const choose = (chosen: string[] = []) =>
    onChange([
      ...members.filter((member) => isExternal(member) || chosen.includes(member.to ?? "")),
      ...chosen.filter((to) => !extensions.includes(to)).map((to) => ({ to })),
    ]);
  const addExternal = (to: string) => {
    // A mobile's voicemail would otherwise take the group's calls.
    if (!members.some((member) => member.to === to)) onChange([...members, { to, confirm: true }]);
  };
  const change = (member: Member, changes: Member) =>
    onChange(members.map((one) => (one === member ? { ...one, ...changes } : one)));
  const seconds = (member: Member) => {
    const value = isAtOnce ? member.delay : member.ring;
    const set = (next?: string) => change(member, isAtOnce ? { delay: next } : { ring: next });
    return (
      <NumberInput
        aria-label={
          isAtOnce ? t("Delay of {member}", { member: member.to }) : t("Ring time of {member}", { member: member.to })
        }
        size="xs"
        w={70}
        max={600}
        allowDecimal={false}
        allowNegative={false}
        value={value ? durationMs(value) / 1000 : ""}
        onChange={(next) => set(Number(next) > 0 ? `${Number(next)}s` : undefined)}
      />
    );
  };
  const confirmation = (member: Member) => (
    <Checkbox
      aria-label={t("{member} presses 1 to accept", { member: member.to })}
      checked={member.confirm ?? false}
      onChange={(event) => change(member, { confirm: event.currentTarget.checked })}
    />
  );
  const status = ({ to }: Member) => {
    const login = logins.find((one) => one.member === to);
    return login && <LoginSwitch login={login} aria-label={t("{member} is logged in", { member: to })} />;
  };
  const actions = (member: Member) => {
    const [at, others] = [members.indexOf(member), members.filter((one) => one !== member)];
    const button = (Icon: LucideIcon, label: string, next?: Member[]) => (
      <ActionIcon variant="default" aria-label={label} disabled={!next} onClick={() => onChange(next)}>
        <Icon size={14} />
      </ActionIcon>
    );
    const movedTo = (to: number) => (to >= 0 && to < members.length ? others.toSpliced(to, 0, member) : undefined);
    return (
      <Group gap={4} wrap="nowrap" justify="flex-end">
        {!isAtOnce && button(ArrowUp, t("Ring {member} earlier", { member: member.to }), movedTo(at - 1))}
        {!isAtOnce && button(ArrowDown, t("Ring {member} later", { member: member.to }), movedTo(at + 1))}
        {button(X, t("Remove {member} from the group", { member: member.to }), others)}
      </Group>
    );
  };
  return (
    <>
      <MultiPicker
        kind="extension"
        label={t("Members")}
        placeholder={t("Add an extension")}
        error={error}
        value={extensions}
        onChange={choose}
      />
      <AddExternal rules={rules} onAdd={addExternal} />
      {members.length > 0 && (
        <SimpleTable
          label={t("Ring order")}
          rows={members}
          rowKey={({ to }) => to}
          columns={[
            {
              header: t("Member"),
              cell: (member) => (isExternal(member) ? formatPhone(member.to) : extensionLabel(member.to)),
            },
            { header: isAtOnce ? t("Delay in seconds") : t("Own ring time in seconds"), cell: seconds },
            { header: t("Presses 1 to accept"), cell: confirmation },
            { header: t("Logged in"), cell: status },
            { header: "", cell: actions },
          ]}
        />
      )}
    </>
  );
}
