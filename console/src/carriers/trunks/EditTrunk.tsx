import { api, useGet } from "../../api";
import { Form, Loaded, Page, useForm, useNavigate, useParam } from "../../kit";
import { TRUNKS, trunkPath } from "../paths";
import { AdvancedSection, FormatSection, LookupSection, QualitySection } from "./advancedSections";
import { type Trunk, toBody, validate } from "./model";
import { AuthenticationSection, ConnectionSection, EmergencySection, MediaSection } from "./sections";
import { PresetSection, RoutingSection } from "./sections";
import { useSettingFocus } from "./settings";
import { SignallingSection } from "./SignallingSection";
import { TeamsSection } from "./teams";
import { ScheduleSection } from "./test/ScheduleSection";

function TrunkForm({ name, saved }: { name: string; saved: Trunk }) {
  const navigate = useNavigate();
  const close = () => navigate(trunkPath(name));
  const form = useForm({
    initial: saved,
    draft: `trunk/${name}`,
    validate: (trunk) => validate(trunk, saved),
    onSubmit: (trunk) => api.put("/v1/trunks/{key}", { path: { key: name }, body: toBody(trunk, saved) }),
    effect: (trunk) => ({ url: `/v1/trunks/${name}`, body: toBody(trunk, saved) }),
    success: "Trunk saved",
    onSuccess: close,
  });
  useSettingFocus();
  if (form.values.preset === "teams") {
    return (
      <Form form={form} onCancel={close}>
        <TeamsSection />
        {saved.preset !== "teams" && <PresetSection />}
      </Form>
    );
  }
  return (
    <Form form={form} onCancel={close}>
      <ConnectionSection />
      <AuthenticationSection hasPassword={Boolean(saved.auth)} />
      <RoutingSection />
      <MediaSection />
      <EmergencySection />
      <PresetSection />
      <FormatSection />
      <SignallingSection />
      <LookupSection />
      <QualitySection />
      <ScheduleSection trunk={form.values} saved={saved} />
      <AdvancedSection />
    </Form>
  );
}

export default function EditTrunk() {
  const name = useParam("name");
  const trunk = useGet("/v1/trunks/{key}", { path: { key: name } });
  return (
    <Page title="Edit trunk" breadcrumbs={[TRUNKS, { label: name, href: trunkPath(name) }]} width="narrow">
      <Loaded query={trunk}>{(saved) => <TrunkForm name={name} saved={saved} />}</Loaded>
    </Page>
  );
}
