import { Button, type ButtonProps } from "@mantine/core";
import { Circle, Pause } from "lucide-react";
import { ApiError, api, useMay } from "../../api";
import { t } from "../../i18n";
import { useAction } from "../../kit";
import { CALL, type LiveCall, pathOf } from "./actions";

/** Starts or pauses the recording of a call between two parties, if its tenant has call recording. */
export function RecordButton({ call, ...button }: { call: LiveCall } & ButtonProps) {
  const may = useMay();
  const record = useAction(async (recording: boolean) => {
    const after = await api.put(`${CALL}/recording`, { path: pathOf(call), body: { recording } });
    if (recording && !after.recording)
      throw new ApiError(409, t("The recording did not start, because a quota is used up."));
  });
  if (!call.recording_available && !call.recording) return null;
  if (!may(`PUT ${CALL}/recording`) || call.legs.filter((leg) => leg.connected).length < 2) return null;
  const Icon = call.recording ? Pause : Circle;
  return (
    <Button
      variant="default"
      {...button}
      leftSection={<Icon size={16} />}
      aria-busy={record.isPending}
      onClick={() => record.run(!call.recording)}
    >
      {call.recording ? t("Pause recording") : t("Record")}
    </Button>
  );
}
