/** The codecs of the messages that are also stored, or passed on outside of a call. */
import type { Codec } from "./codec.ts";
import type { Record, RecordBatch } from "./messages/common.ts";
import type { PipelineConfig } from "./messages/router.ts";
import { codecNamed } from "./schema.ts";

export const recordCodec: Codec<Record> = codecNamed("conveyor.common.Record");
export const batchCodec: Codec<RecordBatch> = codecNamed(
  "conveyor.common.RecordBatch",
);
export const configCodec: Codec<PipelineConfig> = codecNamed(
  "conveyor.router.PipelineConfig",
);
