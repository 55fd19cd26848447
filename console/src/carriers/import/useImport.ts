// Sends a rate sheet to the server, as a dry run or as the import itself.

import { useQuery } from "@tanstack/react-query";
import { type Message, ApiError, type Schemas, api, errorText } from "../../api";
import { verbatim } from "../../i18n";
import { type Pair, type SheetColumn, formatPairs, withOption } from "./mapping";
import { columnsIn } from "./messages";

export type Preview = Schemas["RateImportView"];

export interface ImportJob {
  deck: string;
  /** `id` distinguishes two files with the same name. */
  upload?: { id: string; file: File };
  /** A local date and time, or empty for now. */
  since: string;
  pairs: Pair[];
  savesMapping: boolean;
}

export function sendSheet({ deck, upload, since, pairs, savesMapping }: ImportJob, isDryRun: boolean) {
  const query = {
    dry_run: isDryRun,
    map: formatPairs(pairs),
    save_map: savesMapping,
    since: since ? new Date(since).toISOString() : undefined,
  };
  const body = upload && new Blob([upload.file], { type: "application/octet-stream" });
  return api.post("/v1/rate-decks/{key}/versions", { path: { key: deck }, query, body });
}

/** A refusal lists no columns, except the one for a mapping that names an unknown column. */
async function findColumns(job: ImportJob): Promise<SheetColumn[]> {
  const options = job.pairs.filter(([name]) => ["sheet", "file", "encoding"].includes(name));
  const pairs = withOption(options, "prefix", verbatim("(no such column)"));
  const refusal: unknown = await sendSheet({ ...job, pairs, savesMapping: false }, true).catch((error) => error);
  return refusal instanceof ApiError ? columnsIn(refusal.paramsOf("unknown_column")) : [];
}

export interface Reading {
  columns: SheetColumn[];
  /** Why the server refuses the sheet, one message for each cause. */
  problems: Message[];
  preview?: Preview;
}

async function read(job: ImportJob): Promise<Reading> {
  try {
    const preview = await sendSheet(job, true);
    return { preview, columns: preview.columns ?? [], problems: [] };
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 422) throw new Error(errorText(error), { cause: error });
    return { columns: await findColumns(job), problems: error.messages };
  }
}

/** How the server reads the sheet. The previous result stays visible while a changed mapping is tried. */
export function useReading(job: ImportJob, enabled: boolean) {
  return useQuery<Reading>({
    queryKey: ["rate sheet", job.upload?.id, { ...job, upload: undefined }],
    queryFn: () => read(job),
    enabled,
    // A dry run is a POST, and each POST reloads the queries that are not constant.
    meta: { constant: true },
    refetchOnWindowFocus: false,
    refetchOnReconnect: false,
    gcTime: 0,
    placeholderData: (previous, query) => (query?.queryKey[1] === job.upload?.id ? previous : undefined),
  });
}
