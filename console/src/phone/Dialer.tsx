import { ActionIcon, Button, Group, Stack, TextInput } from "@mantine/core";
import { Delete, Phone, RotateCcw } from "lucide-react";
import { type FormEvent, type ReactElement, useState } from "react";
import { t } from "../i18n";
import { Keypad } from "./Keypad";
import { MobileCallButton } from "./MobileCall";
import { CALL_COLOR } from "./status";
import { lastDialled } from "./storage";
import { send } from "./store";

/** The number field and the keypad of an idle phone. `prefix` chooses a caller ID, which a mobile's call cannot. */
export function Dialer({ uri, prefix }: { uri: string; prefix?: string }): ReactElement {
  const [number, setNumber] = useState("");
  const last = lastDialled(uri).get();
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (number.trim()) send({ type: "dial", number, prefix });
  };
  const erase = number && (
    <ActionIcon
      variant="subtle"
      color="gray"
      aria-label={t("Erase a digit")}
      onClick={() => setNumber(number.slice(0, -1))}
    >
      <Delete size={18} />
    </ActionIcon>
  );
  return (
    <Stack component="form" gap="xs" onSubmit={submit}>
      <TextInput
        aria-label={t("Number")}
        placeholder={t("Extension or number")}
        type="tel"
        size="md"
        autoComplete="off"
        value={number}
        onChange={(event) => setNumber(event.currentTarget.value)}
        rightSection={erase}
      />
      <Keypad onPress={(key) => setNumber(number + key)} />
      <Group grow gap={6}>
        <Button
          variant="default"
          leftSection={<RotateCcw size={16} />}
          title={last ? t("Call {last} again", { last }) : undefined}
          disabled={!last}
          onClick={() => send({ type: "dial", number: last, prefix })}
        >
          {t("Redial")}
        </Button>
        <Button type="submit" color={CALL_COLOR} leftSection={<Phone size={16} />} disabled={!number.trim()}>
          {t("Call|verb")}
        </Button>
      </Group>
      {!prefix && <MobileCallButton number={number} />}
    </Stack>
  );
}
