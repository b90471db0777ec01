/** Cuts the list of pipelines into pages. */
import type { Pipeline } from "../../../../proto/messages/state.ts";

/** A page of pipelines ends after this many pipelines, or bytes of their configurations. */
const pipelinesPerPage = 500;
export const pipelinePageBytes = 256 * 1024;

export function firstPage(
  pipelines: Iterable<Readonly<Pipeline>>,
): { page: Readonly<Pipeline>[]; nextPageToken: string } {
  const page = [];
  let bytes = 0;
  for (const pipeline of pipelines) {
    if (page.length === pipelinesPerPage || bytes >= pipelinePageBytes) {
      return { page, nextPageToken: pipeline.pipelineId };
    }
    page.push(pipeline);
    bytes += pipeline.config.length;
  }
  return { page, nextPageToken: "" };
}
