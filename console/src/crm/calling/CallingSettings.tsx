import { Button, Group, Radio, Stack, Text } from "@mantine/core";
import { useState } from "react";
import { t } from "../../i18n";
import { CopyField, Page, Section, toast } from "../../kit";
import { dialLink } from "./links";
import { type Opening, opening, setOpening } from "./opening";

const OPENINGS: Record<Opening, string> = {
  never: t("Only when I click"),
  ringing: t("When my phone rings"),
  answered: t("When I answer"),
};

function register() {
  try {
    navigator.registerProtocolHandler("tel", dialLink("%s"));
    toast.info(t("Confirm it in the browser's address bar."));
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
    <Page title={t("Click to call")} width="narrow" description={t("These settings apply to this browser.")}>
      <Section
        title={t("Phone links")}
        description={t("A click on a number in a web page opens the console, which asks before it dials.")}
      >
        {"registerProtocolHandler" in navigator ? (
          <Group>
            <Button variant="default" onClick={register}>
              {t("Open phone links here")}
            </Button>
          </Group>
        ) : (
          <Text size="sm">{t("This needs HTTPS, and Chrome, Edge or Firefox on a computer.")}</Text>
        )}
        <CopyField label={t("Address for a CRM's link field")} value={dialLink("NUMBER")} />
      </Section>
      <Section
        title={t("Screen pop")}
        description={t("While the console is open, it shows the record of each outside caller.")}
      >
        <Radio.Group
          label={t("Open the CRM's record in a new tab")}
          description={t("To open it automatically, allow pop-ups for this site.")}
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
