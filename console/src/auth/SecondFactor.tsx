import { Button, Center, Group, Text } from "@mantine/core";
import { useState } from "react";
import { type Schemas, api, useGet } from "../api";
import { t } from "../i18n";
import { CopyField, FormDialog, QrCode, SecretField, Section, StatusBadge, TextField } from "../kit";
import { useAction, useForm } from "../kit";
import { NO_PASSWORD_HINT } from "./NewPassword";
import { RecoveryCodes } from "./RecoveryCodes";

type Body = Schemas["FactorBody"];
type Codes = Schemas["RecoveryCodesView"];

const CODE_INPUT = { inputMode: "numeric", autoComplete: "one-time-code" } as const;

function save({ code, present, ...rest }: Body) {
  const body = { ...rest, code: code?.replaceAll(" ", ""), present: present?.replaceAll(" ", "") };
  return api.put("/v1/session/second-factor", { body });
}

const PasswordField = () => (
  <SecretField
    name="password"
    label={t("Your password")}
    description={NO_PASSWORD_HINT}
    autoComplete="current-password"
  />
);

const PresentField = ({ label = t("Authentication code") }: { label?: string }) => (
  <TextField
    name="present"
    label={label}
    description={t("A recovery code works too.")}
    autoComplete="one-time-code"
    required
  />
);

interface DialogProps {
  onClose: () => void;
  /** The server gives no codes while it is being upgraded. */
  onDone: (codes?: Codes) => void;
}

function SetUpDialog(props: DialogProps & { factor: Schemas["SecondFactorView"]; replaces: boolean }) {
  const { factor, replaces, onClose, onDone } = props;
  const form = useForm<Body, Codes | undefined>({
    initial: { secret: factor.secret, recovery_codes: true },
    onSubmit: save,
    success: t("Two-factor authentication is on. Your next login asks for a code."),
    onSuccess: onDone,
  });
  return (
    <FormDialog
      form={form}
      title={t("Set up two-factor authentication")}
      submitLabel={t("Turn on")}
      onClose={onClose}
      worksWhenFrozen
    >
      <Text size="sm">{t("Scan this QR code with an authenticator app, or enter the setup key there.")}</Text>
      <Center>
        <QrCode text={factor.uri} label={t("QR code for your authenticator app")} />
      </Center>
      <CopyField label={t("Setup key")} value={factor.secret} />
      <TextField name="code" label={t("Authentication code")} required {...CODE_INPUT} />
      <PasswordField />
      {replaces && <PresentField label={t("Code from your previous app")} />}
    </FormDialog>
  );
}

function TurnOffDialog({ onClose }: { onClose: () => void }) {
  const form = useForm<Body>({
    initial: {},
    onSubmit: save,
    success: t("Two-factor authentication is off."),
    onSuccess: onClose,
  });
  return (
    <FormDialog
      {...{ form, onClose }}
      title={t("Turn off two-factor authentication")}
      submitLabel={t("Turn off")}
      worksWhenFrozen
    >
      <PresentField />
      <PasswordField />
    </FormDialog>
  );
}

function RenewDialog({ onClose, onDone }: DialogProps) {
  const form = useForm<Schemas["RecoveryCodesBody"], Codes>({
    initial: { present: "" },
    onSubmit: ({ present, password }) =>
      api.post("/v1/session/recovery-codes", { body: { present: present.replaceAll(" ", ""), password } }),
    onSuccess: onDone,
  });
  return (
    <FormDialog {...{ form, onClose }} title={t("New recovery codes")} submitLabel={t("Create codes")} worksWhenFrozen>
      <Text size="sm">{t("Your earlier recovery codes stop working.")}</Text>
      <PresentField />
      <PasswordField />
    </FormDialog>
  );
}

export function SecondFactorSection() {
  const session = useGet("/v1/session", { live: false }).data;
  const { second_factor: isOn = false, recovery_codes: count = 0 } = session ?? {};
  const [factor, setFactor] = useState<Schemas["SecondFactorView"]>();
  const [dialog, setDialog] = useState<"off" | "renew">();
  const [codes, setCodes] = useState<Codes>();
  const start = useAction(() => api.post("/v1/session/second-factor"), { onSuccess: setFactor });
  const onDone = (next?: Codes) => {
    setFactor(undefined);
    setDialog(undefined);
    setCodes(next);
  };
  const onClose = () => onDone();
  return (
    <Section
      title={t("Two-factor authentication")}
      description={t("With it, each login also asks for a code from an authenticator app.")}
      actions={session && <StatusBadge tone={isOn ? "good" : "neutral"}>{isOn ? t("On") : t("Off")}</StatusBadge>}
    >
      {isOn && (
        <Text size="sm">
          {t("You have {count, plural, one {# unused recovery code} other {# unused recovery codes}}.", { count })}
        </Text>
      )}
      {session && (
        <Group gap="xs">
          <Button variant="default" loading={start.isPending} onClick={() => start.run()}>
            {isOn ? t("Change the app") : t("Set up")}
          </Button>
          {isOn && (
            <>
              <Button variant="default" onClick={() => setDialog("renew")}>
                {t("New recovery codes")}
              </Button>
              <Button variant="subtle" onClick={() => setDialog("off")}>
                {t("Turn off")}
              </Button>
            </>
          )}
        </Group>
      )}
      {factor && <SetUpDialog {...{ factor, onClose, onDone }} replaces={isOn} />}
      {dialog === "off" && <TurnOffDialog onClose={onClose} />}
      {dialog === "renew" && <RenewDialog {...{ onClose, onDone }} />}
      {codes && <RecoveryCodes codes={codes.codes} onClose={onClose} />}
    </Section>
  );
}
