import { Button, NativeSelect, Stack, Text } from "@mantine/core";
import { type ReactElement, useEffect, useState } from "react";
import { t } from "../i18n";
import { describeMicrophoneError } from "./engine/errors";
import { microphoneId, speakerId } from "./storage";
import { send } from "./store";

const listDevices = async (): Promise<MediaDeviceInfo[]> => (await navigator.mediaDevices?.enumerateDevices()) ?? [];

interface DeviceSelectProps {
  label: string;
  devices: MediaDeviceInfo[];
  saved: typeof microphoneId;
}

function DeviceSelect({ label, devices, saved }: DeviceSelectProps): ReactElement {
  const [id, setId] = useState(saved.get);
  const named = devices.filter((device) => device.label && device.deviceId !== "default");
  const options = named.map((device) => ({ value: device.deviceId, label: device.label }));
  const select = (next: string): void => {
    setId(next);
    saved.set(next);
    send({ type: "applyDevices" });
  };
  return (
    <NativeSelect
      label={label}
      data={[{ value: "", label: t("System default") }, ...options]}
      value={options.some(({ value }) => value === id) ? id : ""}
      onChange={(event) => select(event.currentTarget.value)}
    />
  );
}

/** The choice of microphone and speaker. Browsers name the devices only after the user has allowed the microphone. */
export function Devices(): ReactElement {
  const [devices, setDevices] = useState<MediaDeviceInfo[]>();
  const [error, setError] = useState("");
  useEffect(() => {
    const refresh = (): void => void listDevices().then(setDevices);
    refresh();
    navigator.mediaDevices?.addEventListener("devicechange", refresh);
    return () => navigator.mediaDevices?.removeEventListener("devicechange", refresh);
  }, []);
  const allow = async (): Promise<void> => {
    const stream = await navigator.mediaDevices.getUserMedia({ audio: true });
    setDevices(await listDevices());
    setError("");
    for (const track of stream.getTracks()) track.stop();
  };
  const ofKind = (kind: MediaDeviceKind): MediaDeviceInfo[] => devices?.filter((device) => device.kind === kind) ?? [];
  const needsPermission = isSecureContext && devices && !ofKind("audioinput").some((device) => device.label);
  return (
    <Stack gap="xs">
      <DeviceSelect label={t("Microphone")} devices={ofKind("audioinput")} saved={microphoneId} />
      <DeviceSelect label={t("Speaker")} devices={ofKind("audiooutput")} saved={speakerId} />
      {needsPermission && (
        <Button variant="default" onClick={() => allow().catch((cause) => setError(describeMicrophoneError(cause)))}>
          {t("Allow the microphone")}
        </Button>
      )}
      {error && (
        <Text role="alert" size="sm" c="var(--mantine-color-error)">
          {error}
        </Text>
      )}
    </Stack>
  );
}
