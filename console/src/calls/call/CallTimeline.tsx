// A call's events, in order: each attempt, the carriers that it tried, its answer and its end.

import { Text, Timeline } from "@mantine/core";
import { t } from "../../i18n";
import { Section, formatDuration, formatTime } from "../../kit";
import { causeOf } from "../causes";
import { type Cdr, formatDelay, partyText, toneOf } from "../display";
import { sipStatus } from "../sipCodes";

interface CallEvent {
  /** Orders the events. */
  at: string;
  /** The CDR does not say when each carrier was tried. */
  isTimeKnown?: boolean;
  title: string;
  detail?: string;
  tone: string;
}

function carrierEvents({ carriers = [], start }: Cdr): CallEvent[] {
  return carriers.map(({ trunk, sip_code: code, pdd_ms: delay }) => ({
    at: start,
    isTimeKnown: false,
    title: t("Carrier {trunk}: {code}", { trunk, code: code ? sipStatus(code) : t("no final response") }),
    detail: typeof delay === "number" ? t("Post-dial delay {delay}", { delay: formatDelay(delay) }) : undefined,
    tone: !code ? "neutral" : code < 300 ? "good" : "bad",
  }));
}

function eventsOf(cdr: Cdr, index: number, all: Cdr[]): CallEvent[] {
  const callee = partyText(cdr.to, cdr.to_name);
  const { label } = causeOf(cdr.cause);
  const started =
    index === 0
      ? t("{from} called {callee}", { from: partyText(cdr.from, cdr.from_name), callee })
      : t("Tried {callee}", { callee });
  const refusal = cdr.sip_code ? `SIP ${sipStatus(cdr.sip_code)}` : undefined;
  return [
    { at: cdr.start, title: started, tone: "info" },
    ...carrierEvents(cdr),
    ...(cdr.answer ? [{ at: cdr.answer, title: t("{callee} answered", { callee }), tone: "good" }] : []),
    {
      at: cdr.end,
      title: all.length > 1 ? `${callee}: ${label}` : label,
      detail: cdr.answer ? t("Connected for {duration}", { duration: formatDuration(cdr.billed_s) }) : refusal,
      tone: toneOf(cdr),
    },
  ];
}

export function CallTimeline({ attempts }: { attempts: Cdr[] }) {
  const events = attempts.flatMap(eventsOf).sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
  return (
    <Section title={t("Timeline")}>
      <Timeline bulletSize={12} lineWidth={2}>
        {events.map(({ at, isTimeKnown = true, title, detail, tone }, index) => (
          <Timeline.Item
            key={index}
            title={title}
            fz="sm"
            styles={{ itemBullet: { background: `var(--tone-${tone})`, border: 0 } }}
          >
            <Text size="xs" c="dimmed">
              {[isTimeKnown && formatTime(at), detail].filter(Boolean).join(" · ")}
            </Text>
          </Timeline.Item>
        ))}
      </Timeline>
    </Section>
  );
}
