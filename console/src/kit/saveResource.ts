import { createAt, request } from "../api";

/** Saves a resource at a URL that is only known at run time. A new one must not replace another. */
export async function saveResource(url: string, body: object, isNew: boolean) {
  return isNew ? createAt(url, body) : request("PUT", url, body);
}
