/** Defines the durable buffer `disk`. Its sink writes a file in the router's data directory, and its source reads it. */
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
import { group, type ValueOf } from "../shared/contract/option.ts";
import { lineOf } from "./head.ts";

const options = group({
  max_bytes: maxBytesField("The size of the file."),
  keep: keepField,
  partitions: partitionsField(
    1,
    "With more, a stage with `parallelism` can spread the records without a key that come from several partitions.",
  ),
  ...bufferFields,
});

export type DiskOptions = ValueOf<typeof options>;

export const diskReader: Spec<DiskOptions> = {
  options,
  onGap: "continue",
  oneWorker: true,
  load: driverAt(new URL("./source.ts", import.meta.url)),
  facts: () => ({ forgetsSettled: true, isInDataDir: true }),
  places: (part) => {
    const [, id, offset, ms] = /^disk (\S+) (\d+) (\d+)$/.exec(part) ?? [];
    if (id === undefined) return [];
    const era = ms === "0" ? undefined : BigInt(ms!);
    return [{ part, log: lineOf(id), number: BigInt(offset!), era }];
  },
  words: wordsBy(
    [/^disk \S+ 0 /, () => "at the start of the buffer"],
    [
      /^disk \S+ (\d+) (\d+)/,
      (offset, ms) =>
        `after record ${offset} of the buffer${
          ms === "0" ? "" : storedAt(`${ms}000000`)
        }`,
    ],
  ),
};

export const diskWriter: Spec<DiskOptions> = {
  ...diskReader,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  facts: () => ({
    creates: "the file of the buffer",
    isInDataDir: true,
    ...writerFacts,
  }),
};

export const disk: BufferConnector = {
  name: "disk",
  summary: "Keeps the records of a pipeline on the disk of a single router.",
  forStages: 'the connector for files is "file"',
  source: diskReader,
  sink: diskWriter,
};
