import { Button, Center, Text } from "@mantine/core";
import { useState } from "react";
import { type Schemas, api } from "../api";
import { t } from "../i18n";
import { CopyField, FormDialog, QrCode, SecretField, Section, TextField, useAction, useForm } from "../kit";
import { NO_PASSWORD_HINT } from "./NewPassword";

type Body = Schemas["FactorBody"];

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

function SetUpDialog({ factor, onClose }: { factor: Schemas["SecondFactorView"]; onClose: () => void }) {
  const form = useForm<Body>({
    initial: { secret: factor.secret },
    onSubmit: save,
    success: t("Two-factor authentication is on. Your next login asks for a code."),
    onSuccess: onClose,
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
      <TextField
        name="present"
        label={t("Code from your previous app")}
        description={t("Only needed if you replace an earlier setup.")}
        {...CODE_INPUT}
      />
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
      <TextField name="present" label={t("Authentication code")} required {...CODE_INPUT} />
      <PasswordField />
    </FormDialog>
  );
}

export function SecondFactorSection() {
  const [factor, setFactor] = useState<Schemas["SecondFactorView"]>();
  const [isTurningOff, setTurningOff] = useState(false);
  const start = useAction(() => api.post("/v1/session/second-factor"), { onSuccess: setFactor });
  const actions = (
    <>
      <Button variant="default" loading={start.isPending} onClick={() => start.run()}>
        {t("Set up")}
      </Button>
      <Button variant="subtle" onClick={() => setTurningOff(true)}>
        {t("Turn off")}
      </Button>
    </>
  );
  return (
    <Section
      title={t("Two-factor authentication")}
      description={t("With it, each login also asks for a code from an authenticator app.")}
      actions={actions}
    >
      {factor && <SetUpDialog factor={factor} onClose={() => setFactor(undefined)} />}
      {isTurningOff && <TurnOffDialog onClose={() => setTurningOff(false)} />}
    </Section>
  );
}
