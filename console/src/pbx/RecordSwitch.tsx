import { useGet, useTenant } from "../api";
import { SwitchField } from "../kit";

/** Says that recording needs the provider's quota, if the tenant has none. */
export function useRecordingNote(): string | undefined {
  const { data } = useGet("/v1/tenants/{tenant}", { path: { tenant: useTenant() }, live: false });
  return data && !data.recording ? "Nothing is recorded until your provider enables call recording." : undefined;
}

export function RecordSwitch({ label }: { label: string }) {
  return <SwitchField name="record" label={label} description={useRecordingNote()} />;
}
