// Every kind of step, to drag onto the canvas or to add by a click.

import { Menu, Text, UnstyledButton } from "@mantine/core";
import { Fragment } from "react";
import { t } from "../../i18n";
import { GROUPS } from "../model/catalogue";
import type { Kind } from "../model/kind";
import classes from "./editor.module.css";
import { KindIcon } from "./KindIcon";

/** The drag data type whose value is the key of a kind. */
export const DRAGGED_KIND = "application/x-tandem-step";

export function Palette({ onPick }: { onPick: (kind: Kind) => void }) {
  return (
    <section className={classes.palette} aria-label={t("Step palette")}>
      {GROUPS.map(({ label, kinds }) => (
        <div key={label} role="group" aria-label={label}>
          <Text size="xs" fw={600} c="dimmed" px={8} pt={10} pb={2}>
            {label}
          </Text>
          {kinds.map((kind) => (
            <UnstyledButton
              key={kind.key}
              className={classes.item}
              title={kind.help}
              draggable
              onDragStart={(event) => event.dataTransfer.setData(DRAGGED_KIND, kind.key)}
              onClick={() => onPick(kind)}
            >
              <KindIcon kind={kind} size={24} />
              {kind.label}
            </UnstyledButton>
          ))}
        </div>
      ))}
    </section>
  );
}

/** The palette as the dropdown of a menu. */
export function PaletteDropdown({ onPick }: { onPick: (kind: Kind) => void }) {
  return (
    <Menu.Dropdown mah={360} style={{ overflowY: "auto" }}>
      {GROUPS.map(({ label, kinds }) => (
        <Fragment key={label}>
          <Menu.Label>{label}</Menu.Label>
          {kinds.map((kind) => (
            <Menu.Item key={kind.key} leftSection={<KindIcon kind={kind} size={22} />} onClick={() => onPick(kind)}>
              {kind.label}
            </Menu.Item>
          ))}
        </Fragment>
      ))}
    </Menu.Dropdown>
  );
}
