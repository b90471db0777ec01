/** Cuts the list of pipelines into pages. */
import type { Pipeline } from "../../../proto/messages/state.ts";
import { pipelinePageBytes, pipelinesPerPage } from "../limits.ts";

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
