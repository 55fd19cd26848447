import { Text } from "@mantine/core";
import { type Schemas, useAll } from "../../../api";
import { TextLink } from "../../../kit";

const plain = (model = "") => model.replaceAll("-", "");

/** Tells the provider's staff which firmware a phone fetches. */
export function PhoneFirmware({ phone: { vendor, model } }: { phone: Schemas["Device"] }) {
  const all = useAll("/v1/firmware").data;
  if (!all) return null;
  const url = all.find((one) => one.vendor === vendor && plain(one.model) === plain(model))?.url;
  return (
    <Text size="sm" style={{ overflowWrap: "anywhere" }}>
      <TextLink href="/firmware">Firmware</TextLink>: {url ?? "this model has no URL, so the phone keeps its own."}
    </Text>
  );
}
