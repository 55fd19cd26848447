// The programmable keys of a phone or a key profile, drawn as a panel in the order in which they fill the phone.

import { Alert, Text, UnstyledButton, VisuallyHidden } from "@mantine/core";
import { type LucideIcon, Phone, Plus } from "lucide-react";
import { useState } from "react";
import { t } from "../../i18n";
import { Section } from "../../kit";
import { KeyDialog } from "./KeyDialog";
import { KEYS_MAX, KEY_TYPES, type Key, placesOf, useKeyLabel } from "./keys";
import classes from "./keys.module.css";

/** Unused keys are drawn until the panel has this many. */
const DRAWN_KEYS = 11;

function Face({ icon: Icon, label, detail }: { icon: LucideIcon; label: string; detail: string }) {
  return (
    <>
      <Icon size={16} />
      <span>
        <Text component="span" display="block" size="sm" fw={600} truncate>
          {label}
        </Text>
        <Text component="span" display="block" size="xs" c="dimmed" truncate>
          {detail}
        </Text>
      </span>
    </>
  );
}

interface Props {
  keys: Key[];
  onChange: (keys: Key[]) => void;
  error?: string;
  /** The extensions of the phone's lines. */
  lines?: string[];
  /** The keys of the phone's profile, which come first and are edited there. */
  shared?: Key[];
  /** The number of keys of the phone and of each module, if the console knows the model. */
  sizes?: number[];
  /** The number of expansion modules that a key can be on. */
  modules: number;
}

export function KeyEditor({ keys, onChange, error, lines = [], shared = [], sizes, modules }: Props) {
  const labelOf = useKeyLabel();
  const [edited, setEdited] = useState<number>();
  const [dragged, setDragged] = useState<number>();
  const all = [...shared, ...keys];
  const capacity = sizes?.reduce((sum, size) => sum + size, 0);
  const limit = Math.min(capacity ?? Infinity, shared.length + KEYS_MAX);
  const places = sizes ? placesOf(all, sizes) : all.map(({ module }) => module ?? 0);
  const surplus = all.filter(({ type }, at) => type !== "blank" && places[at] === undefined).length;
  const put = (from: number, key: Key, to: number) => onChange(keys.toSpliced(from, 1).toSpliced(to, 0, key));
  const clear = (index: number) => {
    onChange(keys.toSpliced(index, 1));
    setEdited(undefined);
  };
  const tile = (key: Key, at: number) => {
    const [type, label, index, place] = [key.type ?? "blf", labelOf(key), at - shared.length, places[at]];
    const hasNumber = (type === "blf" || type === "speed_dial") && label !== key.value;
    const kind = `${index < 0 ? t("Key profile") : KEY_TYPES[type].label} ${hasNumber ? key.value : ""}`;
    return (
      <UnstyledButton
        key={at}
        className={classes.key}
        data-type={type}
        data-surplus={place === undefined || undefined}
        disabled={index < 0}
        draggable={index >= 0}
        onDragStart={() => setDragged(index)}
        onDragEnd={() => setDragged(undefined)}
        onDragOver={(event) => dragged !== undefined && index >= 0 && event.preventDefault()}
        onDrop={() => dragged !== undefined && put(dragged, keys[dragged] ?? {}, index)}
        onClick={() => setEdited(index)}
      >
        <VisuallyHidden>{t("Key {index}:", { index: at + 1 })} </VisuallyHidden>
        <Face
          icon={KEY_TYPES[type].icon}
          label={label}
          detail={place ? `${t("Module {module}", { module: place })} · ${kind}` : kind}
        />
      </UnstyledButton>
    );
  };
  const count = all.length;
  const usage =
    capacity === undefined
      ? ""
      : `${t("{count} of {count2, plural, one {# key} other {# keys}} used.", { count, count2: capacity })} `;
  return (
    <Section
      title={t("Keys")}
      description={
        capacity === 0
          ? t("This model has no programmable keys.")
          : t("{usage}Select a key to change it, or drag it to another position.", { usage })
      }
    >
      <div className={classes.panel}>
        {lines.map((line, at) => (
          <div key={at} className={classes.key}>
            <Face
              icon={Phone}
              label={line ? labelOf({ value: line }) : t("No extension")}
              detail={t("Line {line}", { line })}
            />
          </div>
        ))}
        {all.map(tile)}
        {all.length < limit && (
          <UnstyledButton className={classes.key} data-empty="next" onClick={() => setEdited(keys.length)}>
            <Plus size={16} /> {t("Add key")}
          </UnstyledButton>
        )}
        {Array.from({ length: Math.min(limit, DRAWN_KEYS) - all.length - 1 }, (_, index) => (
          <div key={index} className={classes.key} data-empty="spare" />
        ))}
      </div>
      {surplus > 0 && (
        <Alert color="yellow">
          {t("The phone has no room for {count, plural, one {# key} other {# keys}}.", { count: surplus })}
        </Alert>
      )}
      {error && <Alert color="red">{error}</Alert>}
      {edited !== undefined && (
        <KeyDialog
          position={shared.length + edited + 1}
          first={shared.length + 1}
          last={shared.length + Math.max(keys.length, edited + 1)}
          modules={modules}
          saved={keys[edited]}
          onApply={(key, position) => put(edited, key, Math.max(0, position - shared.length - 1))}
          onRemove={() => clear(edited)}
          onClose={() => setEdited(undefined)}
        />
      )}
    </Section>
  );
}
