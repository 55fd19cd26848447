// A call's events, in order: each attempt, the carriers that it tried, its answer and its end.

import { Text, Timeline } from "@mantine/core";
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
    title: `Carrier ${trunk}: ${code ? sipStatus(code) : "no final response"}`,
    detail: typeof delay === "number" ? `Post-dial delay ${formatDelay(delay)}` : undefined,
    tone: !code ? "neutral" : code < 300 ? "good" : "bad",
  }));
}

function eventsOf(cdr: Cdr, index: number, all: Cdr[]): CallEvent[] {
  const callee = partyText(cdr.to, cdr.to_name);
  const { label } = causeOf(cdr.cause);
  const started = index === 0 ? `${partyText(cdr.from, cdr.from_name)} called ${callee}` : `Tried ${callee}`;
  const refusal = cdr.sip_code ? `SIP ${sipStatus(cdr.sip_code)}` : undefined;
  return [
    { at: cdr.start, title: started, tone: "info" },
    ...carrierEvents(cdr),
    ...(cdr.answer ? [{ at: cdr.answer, title: `${callee} answered`, tone: "good" }] : []),
    {
      at: cdr.end,
      title: all.length > 1 ? `${callee}: ${label}` : label,
      detail: cdr.answer ? `Connected for ${formatDuration(cdr.billed_s)}` : refusal,
      tone: toneOf(cdr),
    },
  ];
}

export function CallTimeline({ attempts }: { attempts: Cdr[] }) {
  const events = attempts.flatMap(eventsOf).sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
  return (
    <Section title="Timeline">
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
