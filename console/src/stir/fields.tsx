// The form of a STIR/SHAKEN profile.

import { Fieldset, FileInput, Stack } from "@mantine/core";
import { Upload } from "lucide-react";
import { useState } from "react";
import type { Schemas } from "../api";
import { FieldRow, MultiPickerField, SwitchField, TextField, plural, useField } from "../kit";

export type Profile = Schemas["StirShaken"];

interface PemProps {
  name: keyof Profile;
  label: string;
  description: string;
  required?: boolean;
  /** Describes a stored value that the API does not show. */
  stored?: string;
}

/** A field whose text comes from one or more PEM files. */
function PemFiles({ name, stored, required, ...props }: PemProps) {
  const { value, error, onChange } = useField<string>(name, { label: props.label, required });
  const [files, setFiles] = useState<File[]>([]);
  const [saved] = useState(value);
  const choose = async (chosen: File[]) => {
    setFiles(chosen);
    onChange(chosen.length ? (await Promise.all(chosen.map((file) => file.text()))).join("\n") : saved);
  };
  const count = saved?.match(/BEGIN CERTIFICATE/g)?.length;
  const placeholder = count ? `${plural(count, "certificate")} stored` : (stored ?? "Choose a PEM file");
  const clearButtonProps = { "aria-label": `Clear ${props.label}` };
  return (
    <FileInput
      {...props}
      {...{ placeholder, error, clearButtonProps }}
      multiple
      clearable
      leftSection={<Upload size={16} />}
      leftSectionPointerEvents="none"
      withAsterisk={required}
      value={files}
      onChange={choose}
    />
  );
}

function Signing({ profile }: { profile: Profile }) {
  const hasKey = Boolean(profile.x5u);
  return (
    <>
      <FieldRow>
        <PemFiles name="certificate" label="Certificate" description="From your STI-CA, with its chain." required />
        <PemFiles
          name="private_key"
          label="Private key"
          description="It is never shown again."
          required={!hasKey}
          stored={hasKey ? "Unchanged" : undefined}
        />
      </FieldRow>
      <FieldRow>
        <TextField
          name="certificate_url"
          label="Certificate URL"
          description="If your CA publishes the certificate."
          placeholder="https://cr.example.com/1234.pem"
        />
        <TextField
          name="public_url"
          label="Or this cluster's public URL"
          description="The nodes then serve the certificate."
          placeholder="https://voice.example.com"
        />
      </FieldRow>
    </>
  );
}

function Trust() {
  return (
    <FieldRow>
      <PemFiles name="trusted_roots" label="Trusted roots" description="Your country's approved STI-CAs." required />
      <PemFiles name="crl_signers" label="CRL signers" description="The policy administrator's certificate." />
    </FieldRow>
  );
}

function Policy() {
  return (
    <>
      <SwitchField
        name="reject_failed"
        label="Reject calls that fail verification"
        description="Otherwise they ring, marked as failed."
      />
      <SwitchField
        name="reject_unsigned"
        label="Reject unsigned calls"
        description="Many genuine calls are unsigned, such as those from abroad."
      />
    </>
  );
}

export function ProfileFields({ profile, isNew }: { profile: Profile; isNew: boolean }) {
  const verifies = Boolean(profile.verify_trunks?.length);
  return (
    <>
      {isNew && <TextField name="name" label="Name" required placeholder="us" data-autofocus />}
      <Fieldset legend="Outbound calls">
        <Stack gap="sm">
          <MultiPickerField name="sign_trunks" kind="trunk" label="Sign on these trunks" />
          {Boolean(profile.sign_trunks?.length) && <Signing profile={profile} />}
        </Stack>
      </Fieldset>
      <Fieldset legend="Inbound calls">
        <Stack gap="sm">
          <MultiPickerField name="verify_trunks" kind="trunk" label="Verify on these trunks" />
          {verifies && <Trust />}
          <MultiPickerField
            name="trusted_trunks"
            kind="trunk"
            label="Trust the carrier's result on these trunks"
            description="For carriers that verify calls for you."
          />
          {(verifies || Boolean(profile.trusted_trunks?.length)) && <Policy />}
        </Stack>
      </Fieldset>
    </>
  );
}
