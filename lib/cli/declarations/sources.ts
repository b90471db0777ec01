/** The commands for what sources read: runs, gaps, mirrors, offsets and checkpoints. */
import { verifyRowsNamed } from "../../../clients/limits.ts";
import { type Command, late } from "../command.ts";
import { partition } from "./shared_flags.ts";

export const sourceCommands: readonly Command[] = [
  {
    name: "trigger",
    words: ["ID"],
    help: 'start a run of the sources with "every" or "cron" now',
    flags: [{ name: "stage", value: "ID", help: "only of this source" }],
    run: late("./commands/sources/trigger", "trigger"),
  },
  {
    name: "gaps",
    words: ["[ID]"],
    help: "list the data that sources could not read and nobody has accepted",
    run: late("./commands/sources/gaps", "list"),
  },
  {
    name: "gaps accept",
    words: ["ID"],
    help: "accept the gaps of a pipeline: a source that waits reads on",
    flags: [{ name: "stage", value: "ID", help: "only of this stage" }],
    run: late("./commands/sources/gaps", "accept"),
  },
  {
    name: "recopy",
    words: ["ID", "[TABLE…]"],
    help: "copy the tables of a mirror again, and remove rows that are gone",
    run: late("./commands/mirror/mirrors", "recopy"),
  },
  {
    name: "verify",
    words: ["ID"],
    help: "compare every row of a mirror with its source, while writes go on",
    flags: [
      { name: "repair", help: "send the wrong rows again, and compare them" },
      { name: "stage", value: "ID", help: "only this mirror" },
      {
        name: "limit",
        value: "N",
        help:
          `name at most N wrong and N busy rows (default: ${verifyRowsNamed})`,
      },
    ],
    run: late("./commands/mirror/verify", "verify"),
  },
  {
    name: "cutover",
    words: ["ID"],
    help: "make the target of a mirror the application's database",
    flags: [
      { name: "check", help: "only list what differs, with the statements" },
      { name: "prepare", help: "only give the target the source's schema" },
      {
        name: "verify",
        value: "during|before",
        help: "verify the rows during the switch (default), or in --prepare",
      },
      {
        name: "no-freeze",
        help: "let the source go on taking writes",
      },
      { name: "partial", help: "go on without the data that is not mirrored" },
      { name: "no-owner", help: "do not copy owners and grants" },
      {
        name: "leave-out",
        value: "PATTERN",
        repeated: true,
        help: "do not move these objects, such as 'schema audit'",
      },
      {
        name: "app-role",
        value: "NAME",
        repeated: true,
        help: "check the target as this role of the application",
      },
      {
        name: "sequence",
        value: "NAME=TABLE.COLUMN",
        repeated: true,
        help: "set this sequence past the column's values",
      },
      { name: "stage", value: "ID", help: "the mirror, if there are several" },
    ],
    run: late("./commands/mirror/cutover", "cutover"),
  },
  {
    name: "offsets",
    words: ["SOURCE"],
    help: "show where a source resumes, and what holds its offsets back",
    run: late("./commands/sources/offsets", "offsets"),
  },
  {
    name: "offsets reset",
    words: ["SOURCE"],
    help: "reset the offsets of a source: its records are processed again",
    flags: [
      partition,
      {
        name: "to",
        value: "N|TIME|earliest",
        required: true,
        help:
          "number of the next record, a time such as 2026-01-31T08:00:00Z, or the beginning",
      },
      {
        name: "only",
        value: "SINK",
        repeated: true,
        help: "send settled records only to these sinks, and new ones to all",
      },
      { name: "yes", help: "confirm that records will be delivered again" },
    ],
    run: late("./commands/sources/offsets", "reset"),
  },
  {
    name: "offsets skip",
    words: ["SOURCE"],
    help: "let offsets pass refused records that nobody sends again",
    flags: [partition],
    run: late("./commands/sources/offsets", "skip"),
  },
  {
    name: "checkpoints",
    words: ["[ID]"],
    help: "list the checkpoints of services, or show the one of service ID",
    run: late("./commands/services/checkpoints", "checkpoints"),
  },
  {
    name: "checkpoints delete",
    words: ["ID"],
    help: "delete the checkpoint of a service for good",
    flags: [{ name: "yes", help: "confirm that the service loses its state" }],
    run: late("./commands/services/checkpoints", "remove"),
  },
];
