// Edits a part of a number's route in a dialog, with the form of the part's own page.

import { Button, Group, Modal, Stack, Text } from "@mantine/core";
import { Pencil } from "lucide-react";
import { type KeyboardEvent, type ReactNode, Suspense, createContext, useContext, useState } from "react";
import { useMay } from "../../../api";
import { t, uncapitalize } from "../../../i18n";
import { FailedReads, Loading } from "../../../kit";
import { hasUnsavedChanges } from "../../../kit/form/leaveGuard";
import { useNames } from "../../../kit/names";
import { InPlaceContext } from "../../routing/inPlace";
import { type Part, idOf } from "./parts";

const OpenContext = createContext<(part: Part & { title: string }) => void>(() => undefined);

interface ButtonsProps {
  parts: Part[];
  /** All parts of the route. If two would have one label, it also names their steps. */
  all: Part[];
  label?: string;
}

/** A button for each part that the user may change. */
export function EditButtons({ parts, all, label }: ButtonsProps): ReactNode {
  const [open, may, names] = [useContext(OpenContext), useMay(), useNames()];
  const titleOf = ({ kind, name, step }: Part): string => {
    const hasSibling = all.some((other) => other.kind === kind && other.name === name && other.step !== step);
    const title = `${uncapitalize(kind.noun)} ${names(kind.resource, name)}`;
    return t("Edit {name}", { name: hasSibling ? `${title} (${step})` : title });
  };
  const editable = parts.filter(({ kind }) => may(kind.needs));
  if (editable.length === 0) return null;
  return (
    <Group gap={6} mt={6}>
      {label && <Text size="sm">{label}</Text>}
      {editable.map((part) => (
        <Button
          key={idOf(part)}
          size="xs"
          variant="default"
          maw="100%"
          leftSection={<Pencil size={13} />}
          onClick={() => open({ ...part, title: titleOf(part) })}
        >
          {titleOf(part)}
        </Button>
      ))}
    </Group>
  );
}

/** An Escape that is meant for an open list, or for a dialog above this one, does not count. */
function isOwnEscape({ key, target, currentTarget }: KeyboardEvent): boolean {
  const isInside = target instanceof Element && currentTarget.contains(target);
  return key === "Escape" && isInside && target.getAttribute("data-mantine-stop-propagation") !== "true";
}

/** Holds the dialog for the `EditButtons` below it, so that it stays open while the route is drawn again. */
export function PartEditor({ children }: { children: ReactNode }): ReactNode {
  const [part, setPart] = useState<Part & { title: string }>();
  const close = (): void => setPart(undefined);
  return (
    <OpenContext value={setPart}>
      {children}
      {part && (
        <Modal
          opened
          title={part.title}
          size="xl"
          onClose={close}
          closeOnClickOutside={false}
          closeOnEscape={false}
          onKeyDown={(event) => isOwnEscape(event) && !hasUnsavedChanges() && close()}
        >
          <Stack className="in-place">
            <FailedReads />
            <InPlaceContext value={{ name: part.name, step: part.step, close }}>
              <Suspense fallback={<Loading />}>
                <part.kind.Page />
              </Suspense>
            </InPlaceContext>
          </Stack>
        </Modal>
      )}
    </OpenContext>
  );
}
