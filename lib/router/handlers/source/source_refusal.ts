/** Why no pipeline takes the records that a source pushes through the data plane. */
import { quote } from "../../../base/errors.ts";

/** Gets notified of refused sources. */
export interface RefusalPort {
  /** No pipeline here takes the records of the source. Returns the reason for the source. */
  refused(sourceId: string, pipelineId: string): string;
  /** A pipeline takes the records again, or the source has left. */
  ended(sourceId: string): void;
}

/** The reason if the source is known. An empty `pipelineId` means any pipeline. */
export function noPipelineReason(sourceId: string, pipelineId: string): string {
  return pipelineId === ""
    ? `no enabled pipeline takes records of source ${quote(sourceId)}`
    : `there is no enabled pipeline ${
      quote(pipelineId)
    } that takes records of source ${quote(sourceId)}`;
}
