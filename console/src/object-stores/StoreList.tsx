// The provider's object stores.

import { Button } from "@mantine/core";
import { Archive, Plus } from "lucide-react";
import { useState } from "react";
import { useGet } from "../api";
import { EmptyState, Loaded, Page, Section } from "../kit";
import { StoreCard } from "./StoreCard";
import { StoreDialog } from "./StoreDialog";
import type { Store } from "./store";

export default function StoreList() {
  const [dialog, setDialog] = useState<{ saved?: Store }>();
  const query = useGet("/v1/object-stores", { every: 2000 });
  const stores = (query.data?.items ?? []) as Store[];
  return (
    <Page
      title="Object stores"
      description="S3 buckets for recordings, voicemail, faxes and scheduled backups."
      actions={
        <Button leftSection={<Plus size={16} />} onClick={() => setDialog({})}>
          Add object store
        </Button>
      }
    >
      <Loaded query={query}>
        {() =>
          stores.length > 0 ? (
            stores.map((saved) => <StoreCard key={saved.name} store={saved} onEdit={() => setDialog({ saved })} />)
          ) : (
            <Section>
              <EmptyState
                icon={Archive}
                title="No object stores yet"
                description="Add a bucket to take audio off the nodes’ disks, or to schedule backups."
              />
            </Section>
          )
        }
      </Loaded>
      {dialog && (
        <StoreDialog
          {...dialog}
          isFirst={stores.every(({ files }) => files !== "move")}
          onClose={() => setDialog(undefined)}
        />
      )}
    </Page>
  );
}
