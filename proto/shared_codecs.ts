/** The codecs of the messages that are also stored, or passed on outside of a call. */
import { type Codec, codecOf } from "./codec.ts";
import type { Record, RecordBatch } from "./messages/common.ts";
import type { PipelineConfig } from "./messages/router.ts";
import { schema } from "./schema.ts";

export const recordCodec: Codec<Record> = codecOf(
  schema.lookupType("conveyor.common.Record"),
);
export const batchCodec: Codec<RecordBatch> = codecOf(
  schema.lookupType("conveyor.common.RecordBatch"),
);
export const configCodec: Codec<PipelineConfig> = codecOf(
  schema.lookupType("conveyor.router.PipelineConfig"),
);
