import { Button, Group, Radio, Stack, Text } from "@mantine/core";
import { useState } from "react";
import { CopyField, Page, Section, toast } from "../../kit";
import { dialLink } from "./links";
import { type Opening, opening, setOpening } from "./opening";

const OPENINGS: Record<Opening, string> = {
  never: "Only when I click",
  ringing: "When my phone rings",
  answered: "When I answer",
};

function register() {
  try {
    navigator.registerProtocolHandler("tel", dialLink("%s"));
    toast.info("Confirm it in the browser's address bar.");
  } catch (error) {
    toast.error(error);
  }
}

export default function CallingSettings() {
  const [when, setWhen] = useState(opening);
  const choose = (next: string) => {
    setOpening(next as Opening);
    setWhen(next as Opening);
  };
  return (
    <Page title="Click to call" width="narrow" description="These settings apply to this browser.">
      <Section
        title="Phone links"
        description="A click on a number in a web page opens the console, which asks before it dials."
      >
        {"registerProtocolHandler" in navigator ? (
          <Group>
            <Button variant="default" onClick={register}>
              Open phone links here
            </Button>
          </Group>
        ) : (
          <Text size="sm">This needs HTTPS, and Chrome, Edge or Firefox on a computer.</Text>
        )}
        <CopyField label="Address for a CRM's link field" value={dialLink("NUMBER")} />
      </Section>
      <Section title="Screen pop" description="While the console is open, it shows the record of each outside caller.">
        <Radio.Group
          label="Open the CRM's record in a new tab"
          description="To open it automatically, allow pop-ups for this site."
          value={when}
          onChange={choose}
        >
          <Stack gap="xs" mt="xs">
            {Object.entries(OPENINGS).map(([value, label]) => (
              <Radio key={value} value={value} label={label} />
            ))}
          </Stack>
        </Radio.Group>
      </Section>
    </Page>
  );
}
