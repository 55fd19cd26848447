// The answer to "Why did this call fail?", with a link to where the cause can be removed.

import { Group, Text, ThemeIcon } from "@mantine/core";
import { PhoneCall, PhoneMissed, PhoneOff } from "lucide-react";
import { type Operation, useMay } from "../../api";
import { t } from "../../i18n";
import { LinkButton, Section, tenantPath } from "../../kit";
import { PROVIDER } from "../../kit/names";
import type { Remedy } from "../causes";
import { type Cdr, toneOf } from "../display";
import { diagnose } from "./diagnosis";

const ICONS = { good: PhoneCall, neutral: PhoneMissed, warning: PhoneOff, bad: PhoneOff };

function linkTo(remedy: Remedy, { tenant, from, to, trunk }: Cdr): [label: string, href: string, needs: Operation] {
  const tester = `${tenantPath(tenant, "route-tester")}?${new URLSearchParams({ from, to })}`;
  const links: Record<Remedy, [string, string, Operation]> = {
    account: [t("Open the account"), tenantPath(tenant), "GET /v1/tenants/{tenant}/account"],
    settings: [t("Open the settings"), tenantPath(tenant, "settings"), "GET /v1/tenants/{tenant}/account"],
    registrations: [
      t("Show registrations"),
      tenantPath(tenant, "registrations"),
      "GET /v1/tenants/{tenant}/registrations",
    ],
    route: [t("Test this route"), tester, "GET /v1/tenants/{tenant}/explain"],
    trunks: [t("Open trunk {trunk}", { trunk }), `/trunks/${trunk}`, "GET /v1/trunks"],
    cluster: [t("Open the cluster"), "/cluster", "GET /v1/cluster"],
  };
  return links[remedy];
}

function RemedyLink({ remedy, cdr }: { remedy: Remedy; cdr: Cdr }) {
  const may = useMay();
  const [label, href, needs] = linkTo(remedy, cdr);
  // The route tester starts at an extension.
  if (!may(needs) || (remedy === "route" && cdr.direction === "inbound")) return null;
  if (cdr.tenant === PROVIDER && remedy !== "trunks" && remedy !== "cluster") return null;
  return (
    <LinkButton href={href} variant="default">
      {label}
    </LinkButton>
  );
}

export function Summary({ cdr }: { cdr: Cdr }) {
  const { heading, meaning, advice, remedy } = diagnose(cdr);
  const tone = toneOf(cdr);
  const Icon = ICONS[tone];
  return (
    <Section title={heading} actions={remedy && <RemedyLink remedy={remedy} cdr={cdr} />}>
      <Group wrap="nowrap" align="flex-start">
        <ThemeIcon size={40} radius="xl" bg={`var(--tone-${tone}-bg)`} c={`var(--tone-${tone})`}>
          <Icon size={20} />
        </ThemeIcon>
        <div>
          <Text fw={500} mt={advice ? 0 : 8}>
            {meaning}
          </Text>
          {advice && (
            <Text size="sm" c="dimmed">
              {advice}
            </Text>
          )}
        </div>
      </Group>
    </Section>
  );
}
