/** The options of the durable buffer `jetstream`. Its sink writes the stream, and its source reads it. */
import type { Spec } from "../../contract.ts";
import {
  flag,
  group,
  hostOf,
  integer,
  list,
  optional,
  url,
  type ValueOf,
} from "../../option.ts";
import {
  bufferMessageBytes,
  bufferMessageRecords,
  bufferPartitionsMax,
  bufferStreamBytes,
} from "../../limits.ts";
import {
  connectionConflict,
  connectionFields,
  streamName,
} from "../nats/definition.ts";

const options = group({
  ...connectionFields,
  stream: streamName,
  partitions: optional(integer(1, bufferPartitionsMax), 4),
  replicas: optional(integer(1, 5)),
  max_bytes: optional(
    integer(2 * bufferMessageBytes, Number.MAX_SAFE_INTEGER),
    bufferStreamBytes,
  ),
  monitoring: optional(list(url("http", "https")), []),
  id_metadata: optional(flag, false),
  drain: optional(flag, false),
}, (options) => connectionConflict(options));

export type BufferOptions = ValueOf<typeof options>;

export const bufferReader: Spec<BufferOptions> = {
  options,
  uses: ({ servers, monitoring }) => ({
    hosts: [...servers, ...monitoring.map((each) => hostOf(each))],
  }),
};

export const bufferWriter: Spec<BufferOptions> = {
  ...bufferReader,
  creates: ({ stream }) => `stream "${stream}"`,
  batch: () => ({
    maxRecords: 4 * bufferMessageRecords,
    maxBytes: 4 * bufferMessageBytes,
  }),
};
