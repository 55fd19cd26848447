import { Alert, SimpleGrid } from "@mantine/core";
import { Pencil, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { api, useGet } from "../../api";
import { formatPdd } from "../../dashboard/traffic";
import { ConfirmButton, DescriptionList, LinkButton, Loaded, Page, Section, StatusBadge, TextLink } from "../../kit";
import { formatPercent, useNavigate, useParam, useUrlState } from "../../kit";
import { EffectPreview } from "../../kit/form/EffectSlot";
import { May } from "../../kit/rights";
import { TRUNKS, deckPath, trunkPath } from "../paths";
import type { Trunk } from "./model";
import { PRESETS, SOURCES } from "./presets";
import { HealthBadge, RegistrationBadge, STATUS_POLL_MS } from "./status";
import { authentication, channelUse, figure, formatMos, outboundPrefixes } from "./status";
import { TeamsDetails } from "./teams";
import { TrunkTests } from "./test/TrunkTests";
import { RecentCalls, TrunkTraffic } from "./TrunkTraffic";

function Problems({ trunk }: { trunk: Trunk }) {
  const icon = <TriangleAlert size={18} />;
  return (
    <>
      {typeof trunk.registration_error === "string" && (
        <Alert color="red" icon={icon} title="The trunk is not registered">
          {trunk.registration_error} Inbound calls can fail. Tandem keeps trying, and tries at once when you change the
          trunk.
        </Alert>
      )}
      {trunk.auth?.register && !trunk.from?.length && (
        <Alert color="yellow" role="status" icon={icon} title="Inbound calls are refused">
          A registration does not admit the carrier's calls. Edit the trunk, and add the carrier's source addresses.
        </Alert>
      )}
      {Boolean(trunk.demoted) && (
        <Alert color="yellow" icon={icon} title="Tandem tries this trunk last">
          Its recent calls failed or missed a quality threshold. Three good calls restore the trunk.
        </Alert>
      )}
    </>
  );
}

function Health({ trunk }: { trunk: Trunk }) {
  return (
    <Section title="Health" description="From the last 20 outbound calls.">
      <DescriptionList
        items={[
          { label: "Status", value: <HealthBadge trunk={trunk} /> },
          { label: "Active calls", value: channelUse(trunk) },
          { label: "Accepted by the carrier", value: formatPercent(figure(trunk.accepted_percent)) },
          { label: "ASR", value: formatPercent(figure(trunk.asr_percent)) },
          { label: "PDD", value: formatPdd(figure(trunk.pdd_ms)) },
          { label: "MOS", value: formatMos(trunk.mos_x100) },
        ]}
      />
    </Section>
  );
}

function emergencyUse({ emergency_preferred, emergency_location }: Trunk): string {
  const address = emergency_location === "pidf_lo" ? "with the address as PIDF-LO" : "without the address";
  return `${emergency_preferred ? "Preferred" : "Not preferred"}, ${address}`;
}

const sourceLabel = (source: string): string => SOURCES.find(({ value }) => value === source)?.label ?? source;

const NO_SOURCES = <StatusBadge tone="warning">None: no inbound calls</StatusBadge>;

function Settings({ trunk }: { trunk: Trunk }) {
  const { rate_deck: deck, inbound_rate_deck: inbound, source, calls_per_second: rate } = trunk;
  return (
    <Section title="Settings">
      <DescriptionList
        items={[
          { label: "Preset", value: PRESETS[trunk.preset ?? "e164"].label },
          { label: "Authentication", value: authentication(trunk) },
          { label: "Outbound prefixes", value: outboundPrefixes(trunk) },
          { label: "Source addresses", value: trunk.from?.join(", ") || NO_SOURCES },
          !!source && { label: "Sends SIP from", value: sourceLabel(source) },
          !!rate && { label: "Calls per second", value: rate },
          { label: "Rate deck", value: deck && <TextLink href={deckPath(deck)}>{deck}</TextLink> },
          { label: "Inbound prices", value: inbound && <TextLink href={deckPath(inbound)}>{inbound}</TextLink> },
          { label: "Codecs", value: trunk.codecs?.join(", ") || "All" },
          { label: "Emergency calls", value: emergencyUse(trunk) },
        ]}
      />
    </Section>
  );
}

/** After "Add trunk", the test comes first. */
function CarrierDetails({ name, trunk }: { name: string; trunk: Trunk }): ReactNode {
  const [step, setStep] = useUrlState("step");
  const isNew = step === "test";
  const tests = (
    <May to="GET /v1/trunks/{key}/tests">
      <TrunkTests trunk={trunk} isNew={isNew} onSkip={() => setStep(null)} />
    </May>
  );
  return (
    <>
      <Problems trunk={trunk} />
      {isNew && tests}
      <SimpleGrid cols={{ base: 1, md: 2 }} spacing="lg">
        <Health trunk={trunk} />
        <Settings trunk={trunk} />
      </SimpleGrid>
      {!isNew && tests}
      <TrunkTraffic name={name} />
      <RecentCalls name={name} />
    </>
  );
}

export default function TrunkPage() {
  const name = useParam("name");
  const navigate = useNavigate();
  const query = useGet("/v1/trunks/{key}", { path: { key: name }, every: STATUS_POLL_MS });
  const actions = query.data && (
    <>
      <ConfirmButton
        needs="DELETE /v1/trunks/{key}"
        title={`Delete trunk ${name}?`}
        message={
          <EffectPreview write={{ url: `/v1/trunks/${name}` }}>
            New calls no longer use this trunk, and Tandem removes its registration. Its CDRs stay.
          </EffectPreview>
        }
        success="Trunk deleted"
        onConfirm={() => api.delete("/v1/trunks/{key}", { path: { key: name } }).then(() => navigate(TRUNKS.href))}
      >
        Delete
      </ConfirmButton>
      {!query.data.teams && (
        <May to="POST /v1/trunks/{key}/reconciliation">
          <LinkButton href={`${trunkPath(name)}/bill`} variant="default">
            Check a bill
          </LinkButton>
        </May>
      )}
      <May to="PUT /v1/trunks/{key}">
        <LinkButton href={`${trunkPath(name)}/edit`} leftSection={<Pencil size={15} />}>
          Edit
        </LinkButton>
      </May>
    </>
  );
  const badge = query.data && <RegistrationBadge trunk={query.data} />;
  return (
    <Page
      history={{ kind: "trunk", key: name }}
      title={name}
      description={query.data?.proxy}
      breadcrumbs={[TRUNKS]}
      badge={badge}
      actions={actions}
    >
      <Loaded query={query}>
        {(trunk) => (trunk.teams ? <TeamsDetails trunk={trunk} /> : <CarrierDetails name={name} trunk={trunk} />)}
      </Loaded>
    </Page>
  );
}
