// The STIR/SHAKEN section of a call's page.

import type { Schemas } from "../api";
import type { Cdr } from "../calls/display";
import { DescriptionList, Section, StatusBadge, humanize } from "../kit";

type Stir = Schemas["StirView"];

const ATTESTATIONS: Record<string, string> = {
  A: "A: the signer's customer, with its own number",
  B: "B: the signer's customer, with an unverified number",
  C: "C: a call from another network",
};

const FINDINGS: Record<string, string> = {
  unsigned: "The call had no signature.",
  unsigned_diversion: "The call was signed for another number, and forwarded without a signature.",
  malformed: "The signature could not be read.",
  stale: "The signature's time was more than a minute off.",
  wrong_number: "The signature was made for another caller or callee.",
  bad_signature: "The signature does not fit the signer's certificate.",
  certificate_unavailable: "The signer's certificate could not be downloaded.",
  certificate_late: "The signer's certificate did not arrive in time.",
  certificate_untrusted: "The signer's certificate has expired, has no approved CA, or does not cover the number.",
  certificate_revoked: "The signer's certificate is revoked.",
  failed_at_carrier: "The carrier reported that the signature is invalid.",
};

function Result({ stir: { verification, verstat, rejected } }: { stir: Stir }) {
  if (rejected) return <StatusBadge tone="bad">Rejected</StatusBadge>;
  if (verification === "passed") return <StatusBadge tone="good">Verified</StatusBadge>;
  const hasFailed = verstat === "TN-Validation-Failed";
  return <StatusBadge tone={hasFailed ? "bad" : "neutral"}>{hasFailed ? "Failed" : "Not verified"}</StatusBadge>;
}

const attestation = (stir: Stir) => ATTESTATIONS[stir.attestation ?? ""];

export function CallerIdentity({ attempts }: { attempts: Cdr[] }) {
  const all = attempts.flatMap((cdr) => cdr.stir_shaken ?? []);
  const [inbound, outbound] = [all.find((one) => one.verification), all.findLast((one) => !one.verification)];
  if (!all.length) return null;
  const fault = inbound?.verification === "passed" ? undefined : inbound?.verification;
  return (
    <Section title="Caller ID authentication" description="STIR/SHAKEN">
      <DescriptionList
        items={[
          !!inbound && { label: "Inbound call", value: <Result stir={inbound} /> },
          !!fault && { label: "Reason", value: FINDINGS[fault] ?? humanize(fault) },
          !!inbound?.attestation && { label: "Attestation", value: attestation(inbound) },
          !!inbound?.diverted && { label: "Forwarded", value: "Each diversion is signed." },
          !!outbound && {
            label: "Outbound call",
            value: outbound.diverted
              ? "Forwarded with the caller's signature and a signed diversion"
              : `Signed with attestation ${attestation(outbound)}`,
          },
        ]}
      />
    </Section>
  );
}
