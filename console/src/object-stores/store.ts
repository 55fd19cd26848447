// The type of an object store, with its status fields.

import type { Schemas } from "../api";

export type Backup = { name: string; time: string; bytes: number };
export type Settings = Schemas["ObjectStore"];

/** The API's document gives the status fields no types. */
export type Store = Settings & {
  name: string;
  last_error: string | null;
  stored_files: number;
  stored_bytes: number;
  backups: Backup[];
  backup_due: boolean;
  backup_overdue: boolean;
  backup_error: string | null;
};

export const PATH = "/v1/object-stores/{key}";

/** The address of the store's folder, as `tandem restore` takes it. */
export const addressOf = ({ bucket, prefix = "" }: Settings): string =>
  `s3://${[bucket, ...prefix.split("/")].filter(Boolean).join("/")}`;
