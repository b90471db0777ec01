/** Reads an entry of the metadata that lists fields of the payload, as a JSON array. */
import type { BatchView } from "./batch_view.ts";

/** Any client can send such metadata, so it may have another form. */
export function metadataList(
  batch: BatchView,
  i: number,
  name: string,
): string[] {
  const text = batch.metadata(i)[name];
  try {
    return text === undefined ? [] : JSON.parse(text).map(String);
  } catch {
    return [];
  }
}
