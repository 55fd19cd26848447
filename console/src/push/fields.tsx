// The form of a push service, whose fields depend on its kind.

import { FileInput } from "@mantine/core";
import { useState } from "react";
import type { Schemas } from "../api";
import { DurationField, FieldRow, SelectField, TextField, useField, useFormContext } from "../kit";

export type PushService = Schemas["PushService"];
type Kind = PushService["kind"];

export const KINDS = { webpush: "Web Push (browsers)", apns: "APNs (iOS apps)", fcm: "FCM (Android apps)" };

/** Leaves out the settings of the other kinds. */
export function toBody({ name, kind, wait, email, app, private_key, url, ...rest }: PushService): PushService {
  const { team_id, key_id, token_url } = rest;
  if (kind === "apns") return { name, kind, wait, app, private_key, url, team_id, key_id };
  return kind === "fcm" ? { name, kind, wait, app, private_key, url, email, token_url } : { name, kind, wait, email };
}

/** The fields that a key file gives: Google's service account in JSON, or Apple's `AuthKey_ID.p8`. */
async function readKeyFile(file: File): Promise<PushService> {
  const text = await file.text();
  try {
    const { private_key, project_id, client_email } = JSON.parse(text);
    return { private_key, app: project_id, email: client_email };
  } catch {
    return { private_key: text, key_id: /^AuthKey_(\w+)\.p8$/.exec(file.name)?.[1] };
  }
}

function KeyFile({ isNew, ...props }: { label: string; description: string; accept: string; isNew: boolean }) {
  const form = useFormContext();
  const { error } = useField<string>("private_key", { label: props.label, required: isNew });
  const [file, setFile] = useState<File | null>(null);
  const choose = async (chosen: File | null) => {
    setFile(chosen);
    const fields = Object.entries(chosen ? await readKeyFile(chosen) : {});
    for (const [name, value] of fields) if (value) form.set(name, value);
  };
  const placeholder = isNew ? "Choose a file" : "Unchanged";
  return <FileInput {...props} withAsterisk={isNew} {...{ placeholder, error }} value={file} onChange={choose} />;
}

function Apple({ isNew }: { isNew: boolean }) {
  return (
    <>
      <KeyFile
        label="Signing key"
        description="The .p8 file from the Apple developer account."
        accept=".p8,.pem"
        isNew={isNew}
      />
      <FieldRow>
        <TextField name="team_id" label="Team ID" required placeholder="DEF123GHIJ" />
        <TextField name="key_id" label="Key ID" required placeholder="ABC123DEFG" />
        <TextField name="app" label="Bundle ID" required placeholder="com.example.phone" />
        <TextField name="url" label="API URL" placeholder="Apple's production server" />
      </FieldRow>
    </>
  );
}

function Google({ isNew }: { isNew: boolean }) {
  return (
    <>
      <KeyFile
        label="Service account key"
        description="The JSON file from the Firebase project's settings. It fills in the fields below."
        accept=".json"
        isNew={isNew}
      />
      <FieldRow>
        <TextField name="app" label="Project ID" required />
        <TextField name="email" type="email" label="Service account address" required />
      </FieldRow>
    </>
  );
}

export function ServiceFields({ kind, isNew }: { kind: Kind; isNew: boolean }) {
  const options = Object.entries(KINDS).map(([value, label]) => ({ value, label }));
  return (
    <>
      {isNew && (
        <FieldRow>
          <TextField name="name" label="Name" required placeholder="web" data-autofocus />
          <SelectField name="kind" label="Service" required options={options} />
        </FieldRow>
      )}
      {kind === "apns" && <Apple isNew={isNew} />}
      {kind === "fcm" && <Google isNew={isNew} />}
      {kind === "webpush" && (
        <TextField
          name="email"
          type="email"
          label="Contact address"
          description="Where the browsers' vendors can reach you. Without it, they get your mail relay's sender."
        />
      )}
      <DurationField
        name="wait"
        label="Wake-up time"
        placeholder="30"
        description="How long a call waits for a sleeping phone."
      />
    </>
  );
}
