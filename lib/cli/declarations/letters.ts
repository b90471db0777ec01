/** The commands for dead letters. */
import type { Flag } from "../arguments/flags.ts";
import { type Command, late } from "../command.ts";
import {
  forceReplay,
  fromSource,
  serviceFlag,
  wait,
  where,
} from "./shared_flags.ts";

/** Flags that select dead letters. */
const letterFlags: readonly Flag[] = [
  { name: "pipeline", value: "ID", help: "only of this pipeline" },
  { name: "stage", value: "ID", help: "only of this stage" },
  { name: "error-code", value: "CODE", help: "only with this error code" },
  {
    name: "failed-from",
    value: "TIME",
    help: "only failures at or after this time",
  },
  {
    name: "failed-before",
    value: "TIME",
    help: "only failures before this time",
  },
  where,
  { name: "search", value: "TEXT", help: "only with this text, in any case" },
];
const scope: Flag = {
  name: "scope",
  value: "SCOPE",
  choices: ["cluster", "named"],
  help: "cluster (default), or named: only the routers in --router",
};
const all: Flag = { name: "all", help: "select all dead letters" };

export const letterCommands: readonly Command[] = [
  {
    name: "letters",
    help: "count dead letters by pipeline, stage and error",
    flags: [...letterFlags, scope],
    run: late("./commands/dead_letters/letters", "count"),
  },
  {
    name: "letters list",
    words: ["[ID…]"],
    help: "list dead letters, oldest first",
    flags: [...letterFlags, scope, {
      name: "limit",
      value: "N",
      help: "largest number to list (default: 100)",
    }],
    run: late("./commands/dead_letters/letters", "list"),
  },
  {
    name: "letters get",
    words: ["[ID]"],
    help: "print one dead letter, or the blocked record with this name",
    flags: [...letterFlags, scope],
    output: "yaml",
    run: late("./commands/dead_letters/letters", "get"),
  },
  {
    name: "letters replay",
    words: ["[ID…]"],
    help: "send dead letters through their pipelines again",
    flags: [
      ...letterFlags,
      scope,
      all,
      fromSource,
      forceReplay,
      {
        name: "file",
        short: "f",
        value: "FILE",
        help: "with --data-dir: store the pipeline of this file first",
      },
      serviceFlag,
      wait,
    ],
    run: late("./commands/dead_letters/replays", "replay"),
  },
  {
    name: "letters replays",
    help: "show the progress of running and recent replays",
    run: late("./commands/dead_letters/replays", "replays"),
  },
  {
    name: "letters cancel",
    words: ["REPLAY"],
    help: "let a replay start no further dead letters",
    run: late("./commands/dead_letters/replays", "cancel"),
  },
  {
    name: "letters set-aside",
    words: ["PIPELINE", "RECORD"],
    help: 'make a dead letter of the blocked record that "problems" names',
    run: late("./commands/dead_letters/letters", "setAside"),
  },
  {
    name: "letters export",
    words: ["FILE"],
    help: 'write the dead letters of --data-dir to a file for "once --replay"',
    flags: letterFlags,
    run: late("./commands/dead_letters/local_commands", "exportLetters"),
  },
  {
    name: "letters discard",
    words: ["[ID…]"],
    help: "delete dead letters for good",
    flags: [...letterFlags, scope, all, {
      name: "yes",
      help: "confirm a discard without IDs",
    }],
    run: late("./commands/dead_letters/letters", "discard"),
  },
];
