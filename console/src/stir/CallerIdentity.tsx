// The STIR/SHAKEN section of a call's page.

import type { Schemas } from "../api";
import type { Cdr } from "../calls/display";
import { t } from "../i18n";
import { DescriptionList, Section, StatusBadge, humanize } from "../kit";

type Stir = Schemas["StirView"];

const ATTESTATIONS: Record<string, string> = {
  A: t("A: the signer's customer, with its own number"),
  B: t("B: the signer's customer, with an unverified number"),
  C: t("C: a call from another network"),
};

const FINDINGS: Record<string, string> = {
  unsigned: t("The call had no signature."),
  unsigned_diversion: t("The call was signed for another number, and forwarded without a signature."),
  malformed: t("The signature could not be read."),
  stale: t("The signature's time was more than a minute off."),
  wrong_number: t("The signature was made for another caller or callee."),
  bad_signature: t("The signature does not fit the signer's certificate."),
  certificate_unavailable: t("The signer's certificate could not be downloaded."),
  certificate_late: t("The signer's certificate did not arrive in time."),
  certificate_untrusted: t("The signer's certificate has expired, has no approved CA, or does not cover the number."),
  certificate_revoked: t("The signer's certificate is revoked."),
  failed_at_carrier: t("The carrier reported that the signature is invalid."),
};

function Result({ stir: { verification, verstat, rejected } }: { stir: Stir }) {
  if (rejected) return <StatusBadge tone="bad">{t("Rejected")}</StatusBadge>;
  if (verification === "passed") return <StatusBadge tone="good">{t("Verified")}</StatusBadge>;
  const hasFailed = verstat === "TN-Validation-Failed";
  return <StatusBadge tone={hasFailed ? "bad" : "neutral"}>{hasFailed ? t("Failed") : t("Not verified")}</StatusBadge>;
}

const attestation = (stir: Stir) => ATTESTATIONS[stir.attestation ?? ""];

export function CallerIdentity({ attempts }: { attempts: Cdr[] }) {
  const all = attempts.flatMap((cdr) => cdr.stir_shaken ?? []);
  const [inbound, outbound] = [all.find((one) => one.verification), all.findLast((one) => !one.verification)];
  if (!all.length) return null;
  const fault = inbound?.verification === "passed" ? undefined : inbound?.verification;
  return (
    <Section title={t("Caller ID authentication")} description="STIR/SHAKEN">
      <DescriptionList
        items={[
          !!inbound && { label: t("Inbound call"), value: <Result stir={inbound} /> },
          !!fault && { label: t("Reason"), value: FINDINGS[fault] ?? humanize(fault) },
          !!inbound?.attestation && { label: t("Attestation"), value: attestation(inbound) },
          !!inbound?.diverted && { label: t("Forwarded"), value: t("Each diversion is signed.") },
          !!outbound && {
            label: t("Outbound call"),
            value: outbound.diverted
              ? t("Forwarded with the caller's signature and a signed diversion")
              : t("Signed with attestation {outbound}", { outbound: attestation(outbound) }),
          },
        ]}
      />
    </Section>
  );
}
