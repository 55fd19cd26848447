export { queryClient, refresh } from "./cache";
export { api, apiUrl, createAt, download, fetchAll, fetchBlob, request, saveFile, unchangedSinceNow } from "./client";
export { ApiError, errorText, isNotFound } from "./error";
export { useServerEvents } from "./events";
export { type ReadOptions, useAll, useCurrent, useGet, usePreview, useUrl } from "./hooks";
export { isLimitedRole, isProvider, ownExtension, reloadAtLiveNode } from "./session";
export { useAllows, useIsFrozen, useIsLimited, useMay, useMayAdminister, useSession, useTenant } from "./session";
export { activeNode, connection, publicLink } from "./nodes";
export { randomHex } from "./transport";
export type {
  Input,
  ListPage,
  ListPath,
  Message,
  Operation,
  Query,
  Result,
  Role,
  RowOf,
  Schemas,
  Session,
} from "./types";
