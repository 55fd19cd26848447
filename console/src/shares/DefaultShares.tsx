// The default of each share, and the use of the cluster's tables.

import { Button, Code, Group } from "@mantine/core";
import { useState } from "react";
import { type Schemas, api, useAll, useGet, useMay } from "../api";
import { ConfirmButton, FieldRow, FormDialog, Loaded, NumberField, Page, SimpleTable } from "../kit";
import { durationMs, formatNumber, useForm } from "../kit";

type Share = Schemas["ClusterShareView"];
type Stored = Schemas["DefaultShare"];

const PATH = "/v1/default-shares/{key}";
const TRASH = "trash_mb";
const DAY_MS = 86_400_000;

interface Values {
  standard?: number;
  probation?: number;
  cluster?: number;
  days?: number;
}

function ShareDialog({ share, stored, onClose }: { share: Share; stored?: Stored; onClose: () => void }) {
  const form = useForm<Values>({
    initial: {
      standard: stored?.standard ?? undefined,
      probation: stored?.probation ?? undefined,
      cluster: stored?.cluster ?? undefined,
      days: stored?.keep ? Math.ceil(durationMs(stored.keep) / DAY_MS) : undefined,
    },
    onSubmit: ({ days, ...sizes }) =>
      api.put(PATH, { path: { key: share.name }, body: { ...sizes, keep: days ? `${days}d` : undefined } }),
    success: "Default saved",
    onSuccess: onClose,
  });
  return (
    <FormDialog form={form} title={`Default share: ${share.description}`} onClose={onClose}>
      <FieldRow>
        <NumberField name="standard" label="Each customer" placeholder="Built-in value" data-autofocus />
        <NumberField name="probation" label="On probation" placeholder="Built-in value" />
      </FieldRow>
      {share.name === TRASH && (
        <FieldRow>
          <NumberField name="cluster" label="In the cluster" description="Held in memory." placeholder="512" />
          <NumberField
            name="days"
            label="Days in the trash"
            description="Older items are purged at once."
            placeholder="14"
            min={1}
            max={365}
          />
        </FieldRow>
      )}
    </FormDialog>
  );
}

function Actions({ share, isChanged, onEdit }: { share: Share; isChanged: boolean; onEdit: () => void }) {
  return (
    <Group gap="xs" justify="flex-end" wrap="nowrap">
      {isChanged && (
        <ConfirmButton
          size="xs"
          danger={false}
          title={`${share.description}: use the built-in default?`}
          message={
            share.name === TRASH
              ? "Items beyond the built-in size and time are purged."
              : "A customer that holds more keeps what it has, but can add no more."
          }
          success="Default reset"
          onConfirm={() => api.delete(PATH, { path: { key: share.name } })}
        >
          Reset
        </ConfirmButton>
      )}
      <Button size="xs" variant="default" onClick={onEdit}>
        Change
      </Button>
    </Group>
  );
}

const usage = ({ used, cluster }: Share) =>
  typeof used === "number" && typeof cluster === "number" ? `${formatNumber(used)} of ${formatNumber(cluster)}` : "";

export default function DefaultShares() {
  const query = useGet("/v1/shares");
  const stored = useAll("/v1/default-shares").data;
  const mayEdit = useMay()(`PUT ${PATH}`) && stored !== undefined;
  const [edited, setEdited] = useState<Share>();
  const storedOf = (share: Share) => stored?.find(({ name }) => name === share.name);
  const actions = (share: Share) =>
    mayEdit && <Actions share={share} isChanged={storedOf(share) !== undefined} onEdit={() => setEdited(share)} />;
  return (
    <Page
      title="Shares"
      description="The most that one customer may hold of the tables that all customers use, unless it has a share of its own."
    >
      <Loaded query={query}>
        {({ shares }) => (
          <SimpleTable<Share>
            label="Shares"
            rows={shares}
            rowKey={({ name }) => name}
            columns={[
              { header: "Subject", cell: ({ description }) => description },
              { header: "Key", secondary: true, cell: ({ name }) => <Code>{name}</Code> },
              { header: "Each customer", cell: ({ standard }) => formatNumber(standard) },
              { header: "On probation", cell: ({ probation }) => formatNumber(probation) },
              { header: "Used in the cluster", secondary: true, cell: usage },
              { header: "", cell: actions },
            ]}
          />
        )}
      </Loaded>
      {edited && <ShareDialog share={edited} stored={storedOf(edited)} onClose={() => setEdited(undefined)} />}
    </Page>
  );
}
