import { Button } from "@mantine/core";
import { Megaphone, Plus } from "lucide-react";
import { type ReactNode, useState } from "react";
import { api, useGet } from "../api";
import { ConfirmButton, DataTable, Page, StatusBadge, formatNumber, useNow } from "../kit";
import { May } from "../kit/rights";
import { ANNOUNCEMENT, type Announcement, AnnouncementDialog } from "./AnnouncementDialog";
import { periodText } from "./Banners";

function status({ starts = "", ends = "" }: Announcement, now: number): ReactNode {
  if (Date.parse(ends) <= now) return <StatusBadge>Over</StatusBadge>;
  const hasStarted = Date.parse(starts) <= now;
  return <StatusBadge tone={hasStarted ? "warning" : "info"}>{hasStarted ? "In progress" : "Planned"}</StatusBadge>;
}

const deletion = ({ name = "", title }: Announcement) => (
  <ConfirmButton
    size="xs"
    needs={`DELETE ${ANNOUNCEMENT}`}
    title={`Delete “${title}”?`}
    message="Its banner disappears. Customers get no e-mail about that."
    success="Announcement deleted"
    onConfirm={() => api.delete(ANNOUNCEMENT, { path: { key: name } })}
  >
    Delete
  </ConfirmButton>
);

export default function AnnouncementList(): ReactNode {
  const [[open, setOpen], now] = [useState<Announcement>(), useNow(30_000)];
  const hasRelay = Boolean(useGet("/v1/mail-relays", { live: false }).data?.items.length);
  const add = (
    <May to={`PUT ${ANNOUNCEMENT}`}>
      <Button leftSection={<Plus size={16} />} onClick={() => setOpen({ mail: hasRelay })}>
        Announce maintenance
      </Button>
    </May>
  );
  return (
    <Page title="Announcements" description="Tell customers about maintenance, by banner and e-mail." actions={add}>
      <DataTable
        list="/v1/announcements"
        label="Announcements"
        search={false}
        csv={false}
        defaultSort="-starts"
        rowKey={({ name }) => name}
        onRowClick={setOpen}
        columns={[
          { header: "Title", sort: "title", cell: ({ title }) => title },
          { header: "Period", sort: "starts", cell: ({ starts, ends }) => periodText(starts, ends) },
          { header: "Status", cell: (one) => status(one, now) },
          { header: "Customers", align: "right", cell: ({ audience }) => formatNumber(audience) },
          { header: "Mailed", align: "right", cell: ({ mail, mailed }) => (mail ? formatNumber(mailed ?? 0) : null) },
          { header: "", cell: deletion },
        ]}
        empty={{
          icon: Megaphone,
          title: "No announcements",
          description: "Each user sees an announcement above the console's pages, until the maintenance ends.",
        }}
      />
      {open && <AnnouncementDialog row={open} onClose={() => setOpen(undefined)} />}
    </Page>
  );
}
