// Draws a SIP ladder. Each arrow is a button that shows the whole message below it.

import { Code, Text, VisuallyHidden } from "@mantine/core";
import { type CSSProperties, useState } from "react";
import { t } from "../../i18n";
import classes from "./ladder.module.css";
import { type Arrow, type Lane, layOut, type SipMessage } from "./layout";

function Row({ arrow, lanes }: { arrow: Arrow; lanes: Lane[] }) {
  const [isOpen, setOpen] = useState(false);
  const { from, to, label, message } = arrow;
  const percent = (count: number) => `${(100 * count) / lanes.length}%`;
  return (
    <>
      <button type="button" className={classes.row} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <span className={classes.time}>+{(arrow.offsetMs / 1000).toFixed(3)} s</span>
        <span className={classes.track}>
          <span
            className={classes.arrow}
            data-tone={arrow.tone}
            data-heading={to > from ? "right" : "left"}
            style={{ left: percent(Math.min(from, to) + 0.5), width: percent(Math.abs(to - from)) }}
          >
            <span className={classes.label} style={{ width: `${100 / Math.abs(to - from)}%` }}>
              {label}
            </span>
          </span>
        </span>
        <VisuallyHidden>
          {t("from {title} to {title2}", { title: lanes[from]?.title, title2: lanes[to]?.title })}
        </VisuallyHidden>
      </button>
      {isOpen && (
        <div className={classes.message}>
          <Text size="xs" c="dimmed" mb={4}>
            {message.direction === "in"
              ? t("Received from {remote} over {transport} at {at} UTC", {
                  remote: message.remote,
                  transport: message.transport.toUpperCase(),
                  at: message.at.slice(11, 23),
                })
              : t("Sent to {remote} over {transport} at {at} UTC", {
                  remote: message.remote,
                  transport: message.transport.toUpperCase(),
                  at: message.at.slice(11, 23),
                })}
          </Text>
          <Code block>{message.text.trimEnd()}</Code>
        </div>
      )}
    </>
  );
}

export function Ladder({ messages, carriers, peer }: { messages: SipMessage[]; carriers?: string[]; peer?: string }) {
  const { lanes, arrows } = layOut(messages, carriers, peer);
  return (
    <div className={classes.scroller}>
      <div className={classes.ladder} style={{ "--lanes": lanes.length } as CSSProperties}>
        <div className={classes.heads}>
          {lanes.map((lane) => (
            <div key={lane.key} className={classes.head}>
              <Text size="sm" fw={600}>
                {lane.title}
              </Text>
              <Text size="xs" c="dimmed">
                {lane.address}
              </Text>
            </div>
          ))}
        </div>
        {arrows.map((arrow, index) => (
          <Row key={`${arrow.message.at} ${index}`} arrow={arrow} lanes={lanes} />
        ))}
      </div>
    </div>
  );
}
