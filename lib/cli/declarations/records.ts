/** The commands that move and follow records. */
import { tailRecordsPerSecond } from "../../core/limits.ts";
import { type Command, late } from "../command.ts";
import {
  addressFlags,
  forceReplay,
  fromSource,
  inputFlags,
  jsonFlag,
  partition,
  pipelineFlag,
  serviceFlag,
  sourceFlag,
  wait,
  where,
} from "./shared_flags.ts";

const replay = {
  name: "replay",
  value: "FILE",
  help: "send the refused records of an earlier run, and read no source",
};

const sharedFlags = ["timeout-ms", "output", "help"];

export const recordCommands: readonly Command[] = [
  {
    name: "copy",
    words: ["FROM", "TO"],
    help: "copy between files, databases, buckets and pipes; needs no router",
    flags: [
      ...addressFlags,
      {
        name: "into",
        value: "NAME",
        help: "another name for the table, or a schema for --tables",
      },
      {
        name: "key",
        value: "A,B",
        help: "the primary key; rows with a known key are updated",
      },
      { name: "replace", help: "replace the data of TO" },
      { name: "append", help: "add to the data of TO" },
      { name: "flatten", help: "make columns of nested objects" },
      {
        name: "connections",
        value: "N",
        help: "connections for a large table, at each end; default 4",
      },
      {
        name: "write",
        value: "YAML",
        repeated: true,
        help: "any option of the sink",
      },
      { name: "print", help: "print the pipeline, and copy nothing" },
      replay,
      forceReplay,
      wait,
    ],
    examples: [
      "copy orders.csv shop.db",
      `copy orders.csv "$PG_URL" --table raw.orders --key id`,
      `copy shop.db "$PG_URL" --tables '*'`,
      `copy "$PG_URL" orders.parquet --query "select * from orders" --replace`,
      "copy 'sales/*.csv' sales.parquet --types 'zip: text'",
      "copy orders.parquet - --format csv",
    ],
    sharedFlags,
    needsDeno: true,
    run: late("./commands/once/once", "copy"),
  },
  {
    name: "peek",
    words: ["FILE_OR_URL"],
    help: "show the first records and the types of a source, or its tables",
    flags: [
      { name: "limit", value: "N", help: "records to show (default: 5)" },
      ...addressFlags,
      pipelineFlag,
      sourceFlag,
    ],
    examples: [
      "peek orders.csv",
      "peek shop.db",
      "peek shop.db --table orders",
    ],
    sharedFlags,
    needsDeno: true,
    run: late("./commands/peek/peek", "peek"),
  },
  {
    name: "once",
    words: ["FILE"],
    help: "run a pipeline to the end of its input; needs no router",
    flags: [
      pipelineFlag,
      serviceFlag,
      wait,
      replay,
      forceReplay,
      fromSource,
    ],
    examples: ["once load.yaml", "once load.yaml --data-dir state"],
    sharedFlags: ["data-dir", ...sharedFlags],
    needsDeno: true,
    run: late("./commands/once/once", "once"),
  },
  {
    name: "push",
    words: ["SOURCE"],
    help: "push each line of standard input or a file as a record",
    flags: [
      {
        name: "file",
        short: "f",
        value: "FILE",
        help: "file with records (default: standard input)",
      },
      ...inputFlags,
      {
        name: "fail-on-dead-letters",
        help: "exit with 1 if a record becomes a dead letter",
      },
    ],
    run: late("./commands/records/push", "push"),
  },
  {
    name: "tail",
    words: ["STAGE"],
    help: "print records as they leave STAGE, or PIPELINE/STAGE",
    flags: [
      jsonFlag,
      {
        name: "sample",
        value: "N",
        help:
          `records a second from each router (default: ${tailRecordsPerSecond})`,
      },
      { name: "limit", value: "N", help: "end after N records" },
      where,
    ],
    run: late("./commands/records/tail", "tail"),
  },
  {
    name: "run",
    words: ["FILE"],
    help: "try a pipeline's functions and conditions; opens no connector",
    flags: [
      {
        name: "input",
        short: "i",
        value: "FILE",
        help: "file with records (default: standard input)",
      },
      ...inputFlags,
      pipelineFlag,
      sourceFlag,
      serviceFlag,
      jsonFlag,
    ],
    needsDeno: true,
    run: late("./commands/records/run", "run"),
  },
  {
    name: "test",
    words: ["[PATH…]"],
    help: "run the cases in *.test.yaml on their pipelines; needs no server",
    flags: [{
      name: "case",
      value: "TEXT",
      help: "only the cases with this text in their name",
    }, serviceFlag],
    needsDeno: true,
    run: late("./commands/test/suite", "runSuite"),
  },
  {
    name: "trace",
    words: ["SOURCE", "NUMBER"],
    help: "show where a record is: at a stage, a dead letter, or settled",
    flags: [{ ...partition, help: "partition of the record (default: 0)" }],
    run: late("./commands/records/trace", "trace"),
  },
];
