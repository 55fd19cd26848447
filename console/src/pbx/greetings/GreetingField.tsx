import { ActionIcon, Group, Tooltip } from "@mantine/core";
import { Play, Plus, Square } from "lucide-react";
import { type ReactNode, Suspense, lazy, useEffect, useState } from "react";
import { apiUrl, fetchBlob, useAll, useGet, useMay } from "../../api";
import { t } from "../../i18n";
import { type Option, SearchSelect, useAction } from "../../kit";
import { dropdownOf } from "../../kit/failures";
import { labelOf } from "../../kit/names";
import { May } from "../../kit/rights";
import { isCachedSpeech, promptUrl, useSpeech } from "../../speech/shared";
import { isDocument } from "../names";
import { BUILT_IN, HOLD_MUSIC } from "./builtIn";

const GreetingDialog = lazy(() => import("./GreetingDialog"));

interface Props {
  tenant: string;
  label: string;
  /** The name of a built-in prompt or of an uploaded greeting. */
  value: string | null | undefined;
  onChange: (name: string) => void;
  error?: ReactNode;
  description?: ReactNode;
  placeholder?: string;
  required?: boolean;
  disabled?: boolean;
  /** The field chooses what `hold-music` stands for, so it offers no other built-in prompt. */
  isTenantsMusic?: boolean;
  /** The setting takes no built-in prompt. */
  isOwnOnly?: boolean;
}

function PlayButton({ source }: { source?: () => Promise<string> }) {
  const [url, setUrl] = useState<string>();
  const load = useAction(async () => source?.(), { onSuccess: setUrl });
  useEffect(() => (url ? () => URL.revokeObjectURL(url) : undefined), [url]);
  const stop = () => setUrl(undefined);
  return (
    <>
      <Tooltip label={url ? t("Stop") : t("Play")}>
        <ActionIcon
          variant="default"
          size="input-sm"
          aria-label={url ? t("Stop") : t("Play")}
          disabled={!source}
          loading={load.isPending}
          onClick={url ? stop : () => load.run()}
        >
          {url ? <Square size={14} /> : <Play size={15} />}
        </ActionIcon>
      </Tooltip>
      {url && <audio src={url} autoPlay onEnded={stop} onError={stop} />}
    </>
  );
}

function options(own: Option[], chosen?: string | null, isTenantsMusic = false) {
  const uploaded = own.map(({ value }) => value);
  const offered = BUILT_IN.filter(({ name }) => !isTenantsMusic || name === HOLD_MUSIC);
  const builtIn = offered
    .filter(({ name }) => !uploaded.includes(name))
    .map(({ name, label }) => ({
      value: name,
      label,
    }));
  const isListed = !chosen || uploaded.includes(chosen) || builtIn.some(({ value }) => value === chosen);
  return [
    { group: t("Your greetings"), items: own },
    { group: t("Built in"), items: isListed ? builtIn : [{ value: chosen, label: chosen }, ...builtIn] },
  ];
}

/** Picks a built-in prompt or an uploaded greeting, plays it, and uploads or records a new one. */
export function GreetingField({ tenant, value, onChange, isTenantsMusic, isOwnOnly, ...input }: Props) {
  const files = useAll("/v1/tenants/{tenant}/objects", { path: { tenant }, live: false });
  const [isAdding, setAdding] = useState(false);
  const mayAdd = useMay()("PUT /v1/tenants/{tenant}/objects/{name}") && !input.disabled;
  const uploaded = (files.data ?? [])
    .filter(({ name }) => !isDocument(name) && !isCachedSpeech(name))
    .map((file) => ({ value: file.name, label: labelOf(file) }));
  const isDefaultMusic = value === HOLD_MUSIC;
  const config = useGet("/v1/tenants/{tenant}", { path: { tenant }, enabled: isDefaultMusic, live: false }).data;
  const name = (isDefaultMusic && config?.hold_music) || value || "";
  const { language } = useSpeech(tenant);
  const url = uploaded.some((file) => file.value === name)
    ? apiUrl("/v1/tenants/{tenant}/objects/{name}", { path: { tenant, name } })
    : promptUrl(language, name);
  const source = name ? async () => URL.createObjectURL(await fetchBlob(url)) : undefined;
  const withButtons = (select: ReactNode) => (
    <Group gap={6} wrap="nowrap" align="flex-start">
      <div style={{ flex: 1, minWidth: 0 }}>{select}</div>
      <May to="GET /v1/tenants/{tenant}/objects/{name}">
        <PlayButton key={name} source={source} />
      </May>
      {mayAdd && (
        <Tooltip label={t("Upload or record")}>
          <ActionIcon
            variant="default"
            size="input-sm"
            aria-label={t("Upload or record")}
            onClick={() => setAdding(true)}
          >
            <Plus size={16} />
          </ActionIcon>
        </Tooltip>
      )}
    </Group>
  );
  return (
    <>
      <SearchSelect
        placeholder={t("Choose a greeting")}
        {...input}
        allowDeselect={false}
        {...dropdownOf([files])}
        data={isOwnOnly ? uploaded : options(uploaded, value, isTenantsMusic)}
        value={value || null}
        onChange={(next) => next && onChange(next)}
        inputContainer={withButtons}
      />
      <Suspense>
        {isAdding && <GreetingDialog tenant={tenant} onSaved={onChange} onClose={() => setAdding(false)} />}
      </Suspense>
    </>
  );
}
