import { Button, Group, Text } from "@mantine/core";
import { Lock, LockOpen, Phone, Users } from "lucide-react";
import type { ReactElement } from "react";
import { api, randomHex, useAll, useGet, useMay } from "../api";
import { t } from "../i18n";
import { ConfirmButton, Form, Loaded, Section, SimpleTable, StatusBadge, useAction, useForm } from "../kit";
import { PhoneField } from "../kit/form/PhoneField";
import { May } from "../kit/rights";
import { partyLabel } from "../phone";
import { normalizeNumber } from "../phone/state";
import { Timer } from "../phone/Timer";
import { type Participant, participantsOf } from "./liveFields";
import { useTenantPhone } from "./useTenantPhone";

interface Props {
  tenant: string;
  room: string;
}

const POLL_MS = 2_000;
const labelOf = ({ from, from_name }: Participant): string => partyLabel({ name: from_name, number: from });

/** Calls a number, and connects it to the conference when it answers. */
function Invite({ tenant, room }: Props): ReactElement {
  const by = useTenantPhone(tenant)?.extension;
  const form = useForm({
    initial: { calls: "" },
    onSubmit: ({ calls }) =>
      api.put("/v1/tenants/{tenant}/appointments/{id}", {
        path: { tenant, id: `invite-${randomHex(12)}` },
        body: { calls: normalizeNumber(calls), by, to: { room } },
      }),
    success: t("Calling the invited participant"),
  });
  return (
    <Form form={form} submitLabel={false}>
      <Group gap="xs" align="flex-start" wrap="nowrap">
        <PhoneField
          name="calls"
          label={t("Invite a participant")}
          placeholder={t("Extension or number")}
          required
          withAsterisk={false}
          w={260}
        />
        <Button type="submit" variant="default" mt={25} flex="none" loading={form.isSubmitting}>
          {t("Invite")}
        </Button>
      </Group>
    </Form>
  );
}

function Moderation({ tenant, room, participant }: Props & { participant: Participant }): ReactElement {
  const { call, muted } = participant;
  const mute = useAction(() =>
    api.put("/v1/tenants/{tenant}/rooms/{room}/present/{call}", {
      path: { tenant, room, call },
      body: { muted: !muted },
    }),
  );
  return (
    <Group gap="xs" justify="flex-end">
      <Button size="xs" variant="default" loading={mute.isPending} onClick={() => mute.run()}>
        {muted ? t("Unmute") : t("Mute")}
      </Button>
      <ConfirmButton
        size="xs"
        title={t("Remove {participant}?", { participant: labelOf(participant) })}
        message={t("The participant's call ends.")}
        confirmLabel={t("Remove participant")}
        onConfirm={() => api.delete("/v1/tenants/{tenant}/calls/{id}", { path: { tenant, id: call } })}
      >
        {t("Remove")}
      </ConfirmButton>
    </Group>
  );
}

function Join({ tenant, room }: Props): ReactElement | null {
  const phone = useTenantPhone(tenant);
  const numbers = useAll("/v1/tenants/{tenant}/numbers", { path: { tenant }, enabled: Boolean(phone), live: false });
  const number = numbers.data?.find(({ to }) => to instanceof Object && "room" in to && to.room === room)?.number;
  if (!phone || !number) return null;
  return (
    <Button leftSection={<Phone size={15} />} disabled={phone.phase !== "ready"} onClick={() => phone.dial(number)}>
      {t("Join")}
    </Button>
  );
}

function Status({ participant: { moderates, muted } }: { participant: Participant }): ReactElement {
  return (
    <Group gap={6}>
      {moderates && <StatusBadge tone="info">{t("Moderator")}</StatusBadge>}
      <StatusBadge tone={muted ? "neutral" : "good"}>{muted ? t("Muted") : t("Live")}</StatusBadge>
    </Group>
  );
}

/** The participants of a conference, with the moderator's controls. */
export function ConferencePanel({ tenant, room }: Props): ReactElement {
  const query = useGet("/v1/tenants/{tenant}/rooms/{key}", { path: { tenant, key: room }, every: POLL_MS });
  const participants = participantsOf(query.data);
  const isLocked = query.data?.locked === true;
  const lock = useAction(() =>
    api.put("/v1/tenants/{tenant}/rooms/{room}/lock", { path: { tenant, room }, body: { locked: !isLocked } }),
  );
  // A supervisor invites on behalf of the own extension, and so needs one.
  const hasPhone = useTenantPhone(tenant) !== undefined;
  const mayInvite = useMay()("PUT /v1/tenants/{tenant}/rooms/{key}") || hasPhone;
  const LockIcon = isLocked ? LockOpen : Lock;
  const actions = (
    <>
      {isLocked && <StatusBadge tone="warning">{t("Locked")}</StatusBadge>}
      {participants.length > 0 && (
        <May to="PUT /v1/tenants/{tenant}/rooms/{room}/lock">
          <Button
            variant="default"
            leftSection={<LockIcon size={15} />}
            loading={lock.isPending}
            onClick={() => lock.run()}
          >
            {isLocked ? t("Unlock") : t("Lock")}
          </Button>
        </May>
      )}
      <Join tenant={tenant} room={room} />
    </>
  );
  const count = query.data && (
    <Text inherit>
      {t("{count} of {members} participants", { count: participants.length, members: query.data.members })}
    </Text>
  );
  return (
    <Section title={t("Live conference")} description={count} actions={actions}>
      <Loaded query={query}>
        {() => (
          <SimpleTable
            label={t("Participants")}
            rows={participants}
            rowKey={({ call }) => call}
            columns={[
              { header: t("Participant"), cell: labelOf },
              { header: t("Status"), cell: (participant) => <Status participant={participant} /> },
              { header: t("Duration"), secondary: true, cell: ({ since }) => <Timer since={since} /> },
              {
                header: "",
                cell: (participant) => (
                  <May to="PUT /v1/tenants/{tenant}/rooms/{room}/present/{call}">
                    <Moderation {...{ tenant, room, participant }} />
                  </May>
                ),
              },
            ]}
            empty={{
              icon: Users,
              title: t("Nobody is in this conference"),
              description: t("Callers appear here as they join."),
            }}
          />
        )}
      </Loaded>
      {mayInvite && <Invite tenant={tenant} room={room} />}
    </Section>
  );
}
