/** The kinds of load between services. Each one differs from the plain shape in a few fields. */

export interface Shape {
  /** Its words in a table. */
  readonly text: string;
  /** The stage before the sinks. `cached` is a lookup with a cache. */
  readonly service?: "transform" | "lookup" | "cached";
  /** What the conditions of two more sinks read. Each of these sinks gets a part of the records. */
  readonly condition?: "metadata" | "sparse" | "json";
  /** The records of a push at the top rate. */
  readonly batch: number;
  /** The records of a push at the fixed rate. */
  readonly pacedBatch: number;
  /** Batches without an ack, at the top rate. */
  readonly inFlight: number;
  /** The size of a payload. */
  readonly bytes: number;
  /** The number of different keys. */
  readonly keys?: number;
  readonly parallelism?: number;
  /** The source calls `Push`, and opens no stream. */
  readonly unary?: boolean;
  readonly dropsRepeats?: boolean;
  /** The source gets its ack when the record is flushed to a buffer on disk. */
  readonly isBuffered?: boolean;
  readonly gzip?: boolean;
  /** Each connection has TLS and a token. */
  readonly tls?: boolean;
}

/** The fixed rate for latency. It is far below the top rate of both subjects in each shape. */
export const pushesPerSecond = 200;

const direct: Shape = {
  text: "source → sink",
  batch: 500,
  pacedBatch: 10,
  inFlight: 16,
  bytes: 256,
};

export const plain: Shape = {
  ...direct,
  text: "source → transform → sink",
  service: "transform",
};

export const shapes: Readonly<Record<string, Shape>> = {
  plain,
  mixed: {
    ...plain,
    text: "lookup, conditions and TLS",
    service: "lookup",
    condition: "metadata",
    tls: true,
  },
  tls: { ...plain, text: "`plain` with TLS and tokens", tls: true },
  keys: {
    ...plain,
    text: "`plain` with 500 keys, `parallelism: 8`",
    keys: 500,
    parallelism: 8,
  },
  large: {
    ...plain,
    text: "`plain` with 8 records of 64 KiB a batch",
    bytes: 65_536,
    batch: 8,
    pacedBatch: 1,
  },
  one: {
    ...plain,
    text: "`plain` with 64 batches of one record",
    batch: 1,
    pacedBatch: 1,
    inFlight: 64,
  },
  alone: {
    ...plain,
    text: "`plain` with one record at a time",
    batch: 1,
    pacedBatch: 1,
    inFlight: 1,
  },
  lookup: { ...plain, text: "source → lookup → sink", service: "lookup" },
  cached: {
    ...plain,
    text: "`lookup` with all keys in the cache",
    service: "cached",
  },
  direct,
  events: {
    ...direct,
    text: "`direct` with 100 events in each `Push`",
    unary: true,
    batch: 100,
  },
  once: {
    ...direct,
    text: "`direct` to a sink that drops repeats",
    dropsRepeats: true,
  },
  disk: { ...direct, text: "`direct` with `buffer: disk`", isBuffered: true },
  "disk-one": {
    ...direct,
    text: "`disk` with 64 calls of `Push`, of one event each",
    isBuffered: true,
    unary: true,
    batch: 1,
    pacedBatch: 1,
    inFlight: 64,
  },
  gzip: { ...direct, text: "`direct` from a source with gzip", gzip: true },
  route: {
    ...direct,
    text: "`direct` with conditions on metadata",
    condition: "metadata",
  },
  sparse: {
    ...direct,
    text: "`route` on entries that records lack",
    condition: "sparse",
  },
  json: { ...direct, text: "`route` on the payload", condition: "json" },
};
