import { Text } from "@mantine/core";
import { ShieldCheck } from "lucide-react";
import { api } from "../api";
import { NO_VALUE, StatusBadge, formatDate, sentence, useNow } from "../kit";
import { ResourceTable } from "../system/ResourceTable";
import { type Profile, ProfileFields } from "./fields";

const PATH = "/v1/stir-shaken/{key}";
/** The time from which the cluster raises its alert. */
const RENEW_WITHIN_MS = 14 * 86_400_000;

function save(body: Profile, isNew: boolean) {
  const options = { path: { key: body.name ?? "" }, body };
  return isNew ? api.create(PATH, options) : api.put(PATH, options);
}

function validate({ sign_trunks, certificate_url, public_url }: Profile) {
  const lacksUrl = Boolean(sign_trunks?.length) && !certificate_url === !public_url;
  return { certificate_url: lacksUrl && "Enter exactly one of the two URLs." };
}

const verified = (profile: Profile) => [...(profile.verify_trunks ?? []), ...(profile.trusted_trunks ?? [])];

function Note({ children }: { children: string }) {
  return (
    <Text size="xs" c="dimmed" maw={320} mt={4} style={{ whiteSpace: "normal", overflowWrap: "anywhere" }}>
      {children}
    </Text>
  );
}

function Verification({ profile }: { profile: Profile }) {
  if (!verified(profile).length) return NO_VALUE;
  const rejected = [profile.reject_failed && "failed", profile.reject_unsigned && "unsigned"].filter(Boolean);
  return (
    <>
      {verified(profile).join(", ")}
      <Note>{rejected.length ? `Rejects ${rejected.join(" and ")} calls` : "Rejects no calls"}</Note>
    </>
  );
}

function Certificate({ profile: { certificate_expires_at: expires, x5u } }: { profile: Profile }) {
  const now = useNow();
  if (!expires) return NO_VALUE;
  return (
    <>
      {Date.parse(String(expires)) > now ? "Valid until" : "Expired on"} {formatDate(String(expires))}
      <Note>{String(x5u)}</Note>
    </>
  );
}

function Status({ profile }: { profile: Profile }) {
  const leftMs = Date.parse(String(profile.certificate_expires_at)) - useNow();
  const signs = Boolean(profile.sign_trunks?.length);
  const badge = () => {
    if (signs && leftMs <= 0) return <StatusBadge tone="bad">Expired, not signing</StatusBadge>;
    if (signs && leftMs < RENEW_WITHIN_MS) return <StatusBadge tone="warning">Expires soon</StatusBadge>;
    if (profile.last_error) return <StatusBadge tone="warning">Last download failed</StatusBadge>;
    const isUsed = signs || verified(profile).length > 0;
    return <StatusBadge tone={isUsed ? "good" : "neutral"}>{isUsed ? "Active" : "No trunks"}</StatusBadge>;
  };
  return (
    <>
      {badge()}
      {Boolean(profile.last_error) && <Note>{sentence(profile.last_error)}</Note>}
    </>
  );
}

export default function Profiles() {
  return (
    <ResourceTable<Profile>
      isPage
      list="/v1/stir-shaken"
      label="STIR/SHAKEN profiles"
      noun="profile"
      description="A profile signs the caller ID of outbound calls, and verifies that of inbound calls."
      icon={ShieldCheck}
      keyOf={({ name }) => name}
      columns={[
        { header: "Name", sort: "name", cell: ({ name }) => name },
        { header: "Signs on", secondary: true, cell: ({ sign_trunks }) => sign_trunks?.join(", ") ?? NO_VALUE },
        { header: "Verifies on", secondary: true, cell: (profile) => <Verification profile={profile} /> },
        { header: "Certificate", secondary: true, cell: (profile) => <Certificate profile={profile} /> },
        { header: "Status", cell: (profile) => <Status profile={profile} /> },
      ]}
      blank={{}}
      validate={validate}
      save={save}
      remove={(key) => api.delete(PATH, { path: { key } })}
      absence="Calls are neither signed nor verified. Add a profile for each country that requires it."
      removal="Its trunks' calls are no longer signed or verified, and its private key is deleted."
      fields={(profile, isNew) => <ProfileFields profile={profile} isNew={isNew} />}
    />
  );
}
