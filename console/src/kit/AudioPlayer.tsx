import { Button } from "@mantine/core";
import { Play } from "lucide-react";
import { useEffect } from "react";
import { fetchBlob } from "../api";
import { t } from "../i18n";
import { useAction } from "./hooks";

interface Props {
  /** The API URL of the audio file. */
  url: string;
  /** Names the audio for screen readers, such as "voicemail from Ann". */
  label: string;
  onPlay?: () => void;
}

function pauseOthers(playing: HTMLAudioElement) {
  for (const other of document.querySelectorAll<HTMLAudioElement>("audio.audio-player")) {
    if (other !== playing) other.pause();
  }
}

function Player({ url, label, onPlay }: Props) {
  const load = useAction(async () => URL.createObjectURL(await fetchBlob(url)), { onSuccess: () => onPlay?.() });
  const source = load.data;
  useEffect(() => (source ? () => URL.revokeObjectURL(source) : undefined), [source]);
  if (source) {
    return (
      <audio
        className="audio-player"
        src={source}
        aria-label={label}
        controls
        autoPlay
        onPlay={(event) => pauseOthers(event.currentTarget)}
      />
    );
  }
  return (
    <Button
      variant="default"
      size="xs"
      leftSection={<Play size={14} />}
      aria-label={t("Play {label}", { label })}
      loading={load.isPending}
      onClick={() => load.run()}
    >
      {t("Play")}
    </Button>
  );
}

/** A "Play" button that fetches the audio on demand and then becomes a player. */
export const AudioPlayer = (props: Props) => <Player key={props.url} {...props} />;
