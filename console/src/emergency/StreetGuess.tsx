// The parts that Tandem finds in a street line. An emergency call sends them if the location has none of its own.

import { Alert, Button, Paper, Stack, Text } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { type Schemas, useGet, useTenant } from "../api";
import { t } from "../i18n";
import { DescriptionList } from "../kit";

type Guess = Schemas["StreetGuessView"];

interface Props {
  street: string;
  onCopy: (parts: Schemas["StreetParts"]) => void;
}

/** A location with parts does not send the rest of the line, so the rest becomes a part too. */
const partsOf = ({ parts, rest }: Guess): Schemas["StreetParts"] => ({ ...parts, unit: parts.unit || rest });

function Parts({ guess: { parts, rest } }: { guess: Guess }): ReactNode {
  return (
    <>
      {!parts.house_number && (
        <Alert color="yellow" role="status" p="xs" icon={<TriangleAlert size={18} />}>
          {t("No house number was found. If the building has one, correct the street or its parts.")}
        </Alert>
      )}
      <DescriptionList
        items={[
          !!parts.house_number && { label: t("House number"), value: parts.house_number },
          !!parts.house_suffix && { label: t("Number suffix"), value: parts.house_suffix },
          { label: t("Street name"), value: parts.road },
          !!rest && { label: t("Rest of the line"), value: rest },
        ]}
      />
    </>
  );
}

export function StreetGuess({ street, onCopy }: Props): ReactNode {
  const [settled] = useDebouncedValue(street, 300);
  const { data, isError, isPlaceholderData } = useGet("/v1/tenants/{tenant}/emergency/street-parts", {
    path: { tenant: useTenant() },
    query: { street: settled },
    live: false,
    keepPrevious: true,
  });
  if (!data && isError) {
    return (
      <Text size="sm" c="dimmed">
        {t("The preview of the street's parts is unavailable. You can still save.")}
      </Text>
    );
  }
  if (!data) return null;
  const isOutdated = settled !== street || isPlaceholderData;
  const title = t("An emergency call sends the street as");
  return (
    <Paper withBorder p="md" role="group" aria-label={title} aria-busy={isOutdated}>
      <Stack gap="xs">
        <Text size="sm" fw={500}>
          {title}
        </Text>
        <Parts guess={data} />
        <Button size="xs" variant="default" mr="auto" disabled={isOutdated} onClick={() => onCopy(partsOf(data))}>
          {t("Correct these parts")}
        </Button>
      </Stack>
    </Paper>
  );
}
