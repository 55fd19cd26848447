// The SIP messages of a call, while the nodes still have them.

import { Button, Text } from "@mantine/core";
import { Download } from "lucide-react";
import { useEffect } from "react";
import { useGet } from "../../api";
import { t } from "../../i18n";
import { Loaded, Section } from "../../kit";
import { Ladder } from "../ladder/Ladder";
import { saveTrace } from "../ladder/save";

const RETENTION = t("Nodes keep SIP messages only in memory, and a busy node overwrites them within minutes.");

export function SipTrace({ call, carriers, isLive }: { call: string; carriers?: string[]; isLive: boolean }) {
  // An ended call is not polled, so its messages stay on the page after the nodes drop them.
  const trace = useGet("/v1/sip/trace", { query: { call }, live: isLive });
  const { refetch } = trace;
  // The end of the call adds messages.
  useEffect(() => void refetch({ cancelRefetch: false }), [isLive, refetch]);
  const messages = trace.data?.items ?? [];
  const save = (
    <Button variant="default" leftSection={<Download size={15} />} onClick={() => saveTrace(messages, call)}>
      {t("Download")}
    </Button>
  );
  if (trace.data && messages.length === 0) {
    const refused = t("A call that the server refused at once has no ladder.");
    return (
      <Section
        title={t("SIP ladder")}
        description={t("No node has messages for this call. {refused} {retention}", { refused, retention: RETENTION })}
      />
    );
  }
  return (
    <Section title={t("SIP ladder")} description={t("Select a message to read it.")} actions={trace.data && save}>
      <Loaded query={trace}>
        {({ items }) => (
          <>
            {!items.some(({ text }) => text.startsWith("INVITE ")) && (
              <Text size="sm">{t("The first messages have expired. {retention}", { retention: RETENTION })}</Text>
            )}
            <Ladder messages={items} carriers={carriers} />
          </>
        )}
      </Loaded>
    </Section>
  );
}
