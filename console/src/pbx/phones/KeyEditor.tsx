// The phone's programmable keys, drawn as a panel. The phone fills its keys in order, so the list has no gaps.

import { Alert, Text, UnstyledButton, VisuallyHidden } from "@mantine/core";
import { type LucideIcon, Phone, Plus } from "lucide-react";
import { useState } from "react";
import { t } from "../../i18n";
import { Section, useField } from "../../kit";
import { useExtensionNames } from "../useExtensionLabel";
import { KeyDialog } from "./KeyDialog";
import { KEYS_MAX, KEY_TYPES, keyLabel, keyType } from "./keys";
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

/** `capacity` is the number of keys that the model has, if the console knows it. */
export function KeyEditor({ line, capacity }: { line?: string | null; capacity?: number }) {
  const { value: keys = [], error, onChange } = useField<string[]>("keys", { label: t("Keys") });
  const names = useExtensionNames();
  const [edited, setEdited] = useState<number>();
  const [dragged, setDragged] = useState<number>();
  const limit = capacity ?? KEYS_MAX;
  const put = (from: number, key: string, to: number) => onChange(keys.toSpliced(from, 1).toSpliced(to, 0, key));
  const clear = (index: number) => {
    onChange(keys.toSpliced(index, 1));
    setEdited(undefined);
  };
  const tile = (key: string, index: number) => {
    const [type, label] = [keyType(key, names), keyLabel(key, names)];
    return (
      <UnstyledButton
        key={index}
        className={classes.key}
        data-type={type}
        data-surplus={index >= limit || undefined}
        draggable
        onDragStart={() => setDragged(index)}
        onDragEnd={() => setDragged(undefined)}
        onDragOver={(event) => dragged !== undefined && event.preventDefault()}
        onDrop={() => dragged !== undefined && put(dragged, keys[dragged] ?? "", index)}
        onClick={() => setEdited(index)}
      >
        <VisuallyHidden>{t("Key {index}:", { index: index + 1 })} </VisuallyHidden>
        <Face
          icon={KEY_TYPES[type].icon}
          label={label}
          detail={`${KEY_TYPES[type].label} ${label === key ? "" : key}`}
        />
      </UnstyledButton>
    );
  };
  const usage =
    capacity === undefined
      ? ""
      : `${t("{count} of {count2, plural, one {# key} other {# keys}} used.", { count: keys.length, count2: capacity })} `;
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
        <div className={classes.key}>
          <Face
            icon={Phone}
            label={line ? keyLabel(line, names) : t("No extension")}
            detail={t("Line {line}", { line: line ?? "" })}
          />
        </div>
        {keys.map(tile)}
        {keys.length < limit && (
          <UnstyledButton className={classes.key} data-empty="next" onClick={() => setEdited(keys.length)}>
            <Plus size={16} /> {t("Add key")}
          </UnstyledButton>
        )}
        {Array.from({ length: Math.min(limit, DRAWN_KEYS) - keys.length - 1 }, (_, index) => (
          <div key={index} className={classes.key} data-empty="spare" />
        ))}
      </div>
      {keys.length > limit && (
        <Alert color="yellow">
          {t("The phone has no room for the last {count, plural, one {# key} other {# keys}}.", {
            count: keys.length - limit,
          })}
        </Alert>
      )}
      {error && <Alert color="red">{error}</Alert>}
      {edited !== undefined && (
        <KeyDialog
          position={edited + 1}
          count={Math.max(keys.length, edited + 1)}
          type={keys[edited] ? keyType(keys[edited], names) : "blf"}
          value={keys[edited]}
          onApply={(key, position) => put(edited, key, Math.max(0, position - 1))}
          onRemove={() => clear(edited)}
          onClose={() => setEdited(undefined)}
        />
      )}
    </Section>
  );
}
