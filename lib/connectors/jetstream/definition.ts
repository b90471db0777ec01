/** Defines the durable buffer `jetstream`. Its sink writes the stream, and its source reads it. */
import {
  bufferFields,
  keepField,
  maxBytesField,
  partitionsField,
  writerFacts,
} from "../shared/buffer/options.ts";
import { storedAt, wordsBy } from "../../sdk/cursors/words.ts";
import {
  type BufferConnector,
  driverAt,
  type Spec,
} from "../shared/contract/definition.ts";
import type { Uses } from "../shared/contract/facts.ts";
import {
  group,
  hostOf,
  integer,
  list,
  optional,
  required,
  url,
  type ValueOf,
} from "../shared/contract/option.ts";
import {
  connectionConflict,
  connectionFields,
  nats,
  natsLibraries,
  streamName,
} from "../nats/definition.ts";

const options = group({
  ...connectionFields,
  stream: required(
    streamName,
    "A name that no other pipeline, cluster or program uses.",
  ),
  partitions: partitionsField(4, "The routers share them."),
  replicas: optional(
    integer(1, 5),
    "Copies of the stream. The default applies only when the stream is created.",
    { unset: "3 with three or more `servers`, else 1" },
  ),
  max_bytes: maxBytesField(
    "The size of the stream. An update can raise it, but not lower it.",
  ),
  keep: keepField,
  monitoring: optional(
    list(url("http", "https")),
    "URLs of the monitoring ports. Unless they show `sync_interval: always`, `apply` and the log warn.",
    { readAs: [] },
  ),
  ...bufferFields,
}, (options) => connectionConflict(options));

export type BufferOptions = ValueOf<typeof options>;

export const bufferReader: Spec<BufferOptions> = {
  options,
  onGap: "continue",
  load: driverAt(new URL("./source.ts", import.meta.url)),
  facts: (options) => ({ uses: uses(options), forgetsSettled: true }),
  places: (part) => {
    const [, created, sequence, ns, left] =
      /^buffer (\d+) (\d+) (\d+) (\d+)/.exec(part) ?? [];
    if (created === undefined) return [];
    const number = (BigInt(sequence!) << 32n) - BigInt(left!);
    return [{ part, log: created, number, era: BigInt(ns!) }];
  },
  words: wordsBy(
    [/^buffer \d+ 0 /, () => "at the start of the buffer"],
    [
      /^buffer \d+ (\d+) (\d+) (\d+)/,
      (number, ns, left) =>
        `${left === "0" ? "after" : "in"} batch ${number} of the buffer${
          storedAt(ns)
        }`,
    ],
  ),
};

export const bufferWriter: Spec<BufferOptions> = {
  ...bufferReader,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  facts: (options) => ({
    uses: uses(options),
    creates: `stream "${options.stream}"`,
    ...writerFacts,
  }),
};

export const jetstream: BufferConnector = {
  name: "jetstream",
  summary: "Keeps the records of a pipeline in a NATS JetStream stream.",
  forStages: `the connector for streams is "${nats.name}"`,
  libraries: natsLibraries,
  source: bufferReader,
  sink: bufferWriter,
};

function uses({ servers, monitoring }: BufferOptions): Uses {
  return { hosts: [...servers, ...monitoring.map((each) => hostOf(each))] };
}
