// How the result of the feature code `phone_test` is shown.

import { Text } from "@mantine/core";
import type { Schemas } from "../api";
import { t } from "../i18n";
import { StatusBadge } from "../kit";
import { useFeatureCodes } from "../pbx/codes/useFeatureCodes";

export type PhoneTest = Schemas["PhoneTestView"];

export const ALL_TESTS = "/v1/phone-tests";
export const TENANT_TESTS = "/v1/tenants/{tenant}/phone-tests";

/** The code of all presets, for the pages that have no tenant. */
const PRESET_CODE = "*8378";

const RESULTS = {
  pass: { tone: "good", label: t("Passed") },
  fail: { tone: "bad", label: t("Failed") },
  skipped: { tone: "warning", label: t("Partly tested") },
} as const;

const CHECKS: Record<string, { label: string; remedy: string }> = {
  dtmf: {
    label: t("Keys (DTMF)"),
    remedy: t("Set the phone's DTMF to RFC 4733 (RFC 2833). If no prompt was heard, turn off the router's SIP ALG."),
  },
  echo: {
    label: t("Echo"),
    remedy: t("Check the phone's microphone, turn off the router's SIP ALG, and allow outbound UDP."),
  },
  hold: { label: t("Hold|noun"), remedy: t("Switch off the router's SIP ALG, or update the phone's firmware.") },
  move: {
    label: t("Move to another node"),
    remedy: t(
      "The phone would lose its call at a failover. Let it accept SIP and RTP from all nodes, or give it a service " +
        "address.",
    ),
  },
};

const labelOf = ({ name }: { name: string }) => CHECKS[name]?.label ?? name;

export function ResultBadge({ test }: { test: PhoneTest }) {
  const { tone, label } = RESULTS[test.result];
  return <StatusBadge tone={tone}>{label}</StatusBadge>;
}

/** Each failed check with its remedy, and the names of the skipped ones. */
export function Findings({ test: { checks } }: { test: PhoneTest }) {
  const failed = checks.filter(({ result }) => result === "fail");
  const skipped = checks.filter(({ result }) => result === "skipped").map(labelOf);
  const lines = failed.map((check) => `${labelOf(check)}: ${CHECKS[check.name]?.remedy ?? check.remedy}`);
  if (skipped.length > 0) lines.push(t("Not tested: {checks}", { checks: skipped.join(", ") }));
  return lines.map((line) => (
    <Text key={line} size="xs" c="dimmed" mt={4} style={{ whiteSpace: "normal" }}>
      {line}
    </Text>
  ));
}

/** Says what to dial. Undefined if the tenant has switched the code off. */
export function useHowToTest(tenant?: string): string | undefined {
  const own = useFeatureCodes(tenant).of("phone_test");
  const code = tenant ? own : PRESET_CODE;
  return code && t("To test a phone, dial {code} on it and follow the prompts.", { code });
}
