/** Faults that let an input take memory or time without a bound. */
import type { Mutant } from "./mutant.ts";

const faults: readonly (readonly [
  name: string,
  job: string,
  file: string,
  from: string,
  to: string,
])[] = [
  [
    "each level of a record doubles the time of Parquet",
    "limits/deep_records",
    "lib/formats/parquet/row_sample.ts",
    '{ kind: "object", fields: own }',
    '{ kind: "object", fields: this.#fieldsOf(place) }',
  ],
  [
    "a server decompresses all calls at once",
    "lib/net/runtime/decompression_turns",
    "lib/net/runtime/compressed_calls.ts",
    "turn = expanded.then(nextLoop, nextLoop);",
    "",
  ],
  [
    "a decompressed message counts with its size on the wire",
    "lib/net/runtime/decompression_turns",
    "lib/net/runtime/compressed_calls.ts",
    "served.stream.countMessage(message.length);",
    "",
  ],
  [
    "a router counts no connections",
    "limits/memory",
    "lib/net/runtime/own_http2.ts",
    "createServer({ ...given, heldBytesMax, crowd })",
    "createServer({ ...given, heldBytesMax })",
  ],
  [
    "a full port refuses the routers too",
    "lib/net/http2/port_crowd",
    "lib/net/http2/port_crowd.ts",
    "!this.#options.isUrgent(path)",
    "true",
  ],
  [
    "open calls have no bound",
    "lib/net/http2/port_crowd",
    "lib/net/http2/port_crowd.ts",
    "this.#calls++;",
    "",
  ],
  [
    "partitions ignore the memory limit",
    "lib/records/flow/many_partitions",
    "lib/records/flow/flow_options.ts",
    "Math.min(partitionsTrackedMax, partitions)",
    "partitionsTrackedMax",
  ],
  [
    "one source uses up the reserve of partitions",
    "lib/records/flow/many_partitions",
    "lib/records/flow/admission/sources.ts",
    "source.partitions < left",
    "0 < left",
  ],
  [
    "one record can fill all room",
    "lib/records/flow/admission/large_batches",
    "lib/records/flow/flow_options.ts",
    "followsMemory ? memory.recordBytes : bytesMax",
    "bytesMax",
  ],
  [
    "a file has only the library's 100 aliases",
    "limits/table",
    "lib/apply/yaml_bounds.ts",
    "{ maxAliasCount: -1 }",
    "",
  ],
  [
    "a file has any number of tokens",
    "lib/apply/yaml_bounds",
    "lib/apply/yaml_bounds.ts",
    "++tokens > yamlTokensMax",
    "++tokens < 0",
  ],
  [
    "each row of a sparse table walks all columns",
    "limits/table",
    "lib/formats/table_doubts.ts",
    "this.#full.some((at) => !cells[at])",
    "this.#columns.some((_, at) => !cells[at] && this.#full.includes(at))",
  ],
  [
    "large headers are refused without a reason",
    "lib/net/rpc/server",
    "lib/net/http2/protocol/receiver.ts",
    "connection.refuseId(streamId, fault.message);",
    "connection.resetId(streamId, fault.code);",
  ],
  [
    "a JSON line has any number of levels",
    "limits/table",
    "lib/formats/json_depth.ts",
    "return depth > jsonDepthMax;",
    "return false;",
  ],
  [
    "a pushed batch has any number of records",
    "limits/table",
    "lib/records/flow/admission/waiting_batches.ts",
    "this.#requireFewRecords(bytes, start, end);",
    "",
  ],
];

export const limitMutants: readonly Mutant[] = faults.map((
  [name, job, file, from, to],
) => ({
  name: `limits: ${name}`,
  job,
  edits: [{ file, from, to }],
}));
