import { api } from "../../api";
import { Form, Page, useForm, useNavigate } from "../../kit";
import { tidyName } from "../checks";
import { TRUNKS, trunkPath } from "../paths";
import { type Trunk, toBody, validate } from "./model";
import { AuthenticationSection, ConnectionSection, EmergencySection, MediaSection } from "./sections";
import { PresetSection, RoutingSection } from "./sections";
import { TeamsSection } from "./teams";

const DEFAULTS: Trunk = { options_ping: "30s" };

export default function NewTrunk() {
  const navigate = useNavigate();
  const form = useForm({
    initial: DEFAULTS,
    draft: "trunk/new",
    validate,
    onSubmit: (trunk) => {
      const name = tidyName(trunk.name);
      return api.create("/v1/trunks/{key}", { path: { key: name }, body: toBody({ ...trunk, name }) });
    },
    effect: (trunk) => {
      const name = tidyName(trunk.name);
      return { url: `/v1/trunks/${encodeURIComponent(name)}`, body: toBody({ ...trunk, name }) };
    },
    success: "Trunk added",
    onSuccess: (trunk) => navigate(trunkPath(trunk.name) + (trunk.teams ? "" : "?step=test")),
  });
  return (
    <Page title="Add trunk" breadcrumbs={[TRUNKS]} width="narrow">
      <Form form={form} submitLabel="Add trunk" onCancel={() => navigate(TRUNKS.href)}>
        <PresetSection />
        {form.values.preset === "teams" ? (
          <TeamsSection isNew />
        ) : (
          <>
            <ConnectionSection isNew />
            <AuthenticationSection />
            <RoutingSection />
            <MediaSection />
            <EmergencySection />
          </>
        )}
      </Form>
    </Page>
  );
}
