import { Stack, Text } from "@mantine/core";
import type { ReactNode } from "react";
import { TextLink, formatPhone } from "../../kit";
import { dialPath } from "../calling/links";
import { type Contact, LABELS } from "./contact";

export function ContactNumbers({ contact, mayCall }: { contact: Contact; mayCall: boolean }): ReactNode {
  return (
    <Stack gap={2}>
      {contact.numbers?.map(({ number = "", label = "work" }) => (
        <span key={number + label} className="no-wrap">
          {mayCall && label !== "fax" ? (
            <TextLink href={dialPath(number)}>{formatPhone(number)}</TextLink>
          ) : (
            formatPhone(number)
          )}{" "}
          <Text span size="xs" c="dimmed">
            {contact.id && LABELS[label]}
          </Text>
        </span>
      ))}
    </Stack>
  );
}
