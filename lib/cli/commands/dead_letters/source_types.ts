/**
 * Takes the announced types of a run to the replay of its dead letters, which reads no source. The first line
 * of a file of dead letters has them as `source_types`: a checksum, and the type as JSON.
 */
import { Buffer } from "node:buffer";
import { crc32c } from "../../../base/crc32c.ts";
import { log } from "../../../base/log.ts";
import type { PipelineTypes } from "../../../connectors/shared/contract/contract.ts";
import { StageTypes } from "../../../router/hosting/worker/stage_types.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import type { StartedRecords } from "../../../router/start/start_records.ts";
import type { DataType } from "../../../connectors/shared/column_types/data_type.ts";
import { StageType } from "../../../../proto/messages/router.ts";

/** Sinks join what all sources announce, so the first source stands for all. */
export function typesOf(
  { host }: StartedRecords,
  { config }: Plan,
): PipelineTypes {
  const { id: stageId } = config.stages.find(({ stageType }) =>
    stageType === StageType.Source
  )!;
  const memory = host.memoryOf({ pipelineId: config.id, stageId });
  return new StageTypes(stageId, log, memory);
}

export function typeText(type: DataType): string {
  const json = JSON.stringify(type);
  return `${checksumOf(json)} ${json}`;
}

/** Throws if the text was changed, because sinks rely on the form of a type. */
export function typeIn(text: unknown): DataType {
  const [, checksum, json = ""] = /^(\w+) (.*)/s.exec(`${text}`) ?? [];
  if (checksum === checksumOf(json)) return JSON.parse(json);
  throw new Error('"source_types" was changed: restore it, or remove it');
}

function checksumOf(json: string): string {
  return crc32c(Buffer.from(json)).toString(16);
}
