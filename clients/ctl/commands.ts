/** All commands, in the order of the help. */
import type { Flag } from "../../lib/cli/flags.ts";
import * as backups from "./cluster/backups.ts";
import * as cluster from "./cluster/cluster.ts";
import { createToken } from "./cluster/tokens.ts";
import type { Command } from "./command.ts";
import { connectorsCommand } from "./connectors/connectors.ts";
import { scopes } from "./letters/holders.ts";
import * as letters from "./letters/letters.ts";
import { cutoverCommand } from "./mirrors/cutover.ts";
import { recopyCommand } from "./mirrors/mirrors.ts";
import { verifyCommand } from "./mirrors/verify.ts";
import { pipelineFlag } from "./pipeline_file/chosen_pipeline.ts";
import { schemaCommand } from "./pipeline_file/pipeline_schema.ts";
import { applyCommand } from "./pipelines/apply.ts";
import { historyCommands } from "./pipelines/history.ts";
import { disable, enable, get, list, remove } from "./pipelines/pipelines.ts";
import { pushCommand } from "./records/push.ts";
import { runCommand } from "./records/run.ts";
import { tailCommand } from "./records/tail.ts";
import { trace } from "./records/trace.ts";
import { gapCommands } from "./sources/gaps.ts";
import * as offsets from "./sources/offsets.ts";
import { status } from "./status/status.ts";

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
];
const scope: Flag = {
  name: "scope",
  value: "SCOPE",
  choices: scopes,
  help: "cluster (default), or named: only the routers in --router",
};
const partition: Flag = {
  name: "partition",
  value: "P",
  help: "only this partition of the source",
};
const all: Flag = { name: "all", help: "select all dead letters" };
const wait: Flag = {
  name: "wait",
  value: "TIME",
  help: "how long a server may stay away (default: 1m)",
};
const fromSource: Flag = {
  name: "from-source",
  help: "send the source's record through all stages again",
};

export const commands: readonly Command[] = [
  applyCommand,
  { name: "list", help: "list all pipelines", run: list },
  {
    name: "get",
    words: ["ID"],
    help: "print a pipeline as a file for apply",
    output: "yaml",
    run: get,
  },
  ...historyCommands,
  {
    name: "delete",
    words: ["ID"],
    help: "delete a pipeline",
    flags: [{
      name: "force",
      help: "even if it is enabled or has records in flight",
    }],
    run: remove,
  },
  {
    name: "enable",
    words: ["ID"],
    help: "enable a pipeline: it takes records",
    run: enable,
  },
  {
    name: "disable",
    words: ["ID"],
    help: "disable a pipeline: it takes no new records",
    flags: [{
      name: "drain",
      help: "wait until no router and no sidecar has records in flight",
    }],
    run: disable,
  },
  {
    name: "status",
    words: ["[ID]"],
    help: "show the stages of one pipeline, or of all, on each router",
    flags: [{ name: "rate", help: "measure records/s for one second" }],
    run: status,
  },
  {
    name: "once",
    words: ["FILE"],
    help: "run a pipeline to the end of its input; needs no router",
    flags: [
      pipelineFlag,
      wait,
      {
        name: "replay",
        value: "FILE",
        help: "send the refused records of an earlier run, and read no source",
      },
      fromSource,
    ],
    needsDeno: true,
    run: async (call) => (await import("./once/once_job.ts")).runOnce(call),
  },
  pushCommand,
  tailCommand,
  runCommand,
  {
    name: "test",
    words: ["[PATH…]"],
    help: "run the cases in *.test.yaml on their pipelines; needs no server",
    flags: [{
      name: "case",
      value: "TEXT",
      help: "only the cases with this text in their name",
    }],
    needsDeno: true,
    run: async (call) => (await import("./cases/suite.ts")).runSuite(call),
  },
  {
    name: "trace",
    words: ["SOURCE", "NUMBER"],
    help: "show where a record is: at a stage, a dead letter, or settled",
    flags: [{ ...partition, help: "partition of the record (default: 0)" }],
    run: trace,
  },
  {
    name: "letters",
    help: "count dead letters by pipeline, stage and error",
    flags: [...letterFlags, scope],
    run: letters.count,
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
    run: letters.list,
  },
  {
    name: "letters get",
    words: ["ID"],
    help: "print a dead letter and its record",
    output: "yaml",
    run: letters.get,
  },
  {
    name: "letters replay",
    words: ["[ID…]"],
    help: "send dead letters through their pipelines again",
    flags: [...letterFlags, scope, all, fromSource, {
      name: "file",
      short: "f",
      value: "FILE",
      help: "with --data-dir: store the pipeline of this file first",
    }, wait],
    run: letters.replay,
  },
  {
    name: "letters export",
    words: ["FILE"],
    help: 'write the dead letters of --data-dir to a file for "once --replay"',
    flags: [{ ...pipelineFlag, help: "the pipeline, if there are several" }],
    run: async (call) =>
      (await import("./letters/local_commands.ts")).exportLetters(call),
  },
  {
    name: "letters discard",
    words: ["[ID…]"],
    help: "delete dead letters for good",
    flags: [...letterFlags, scope, all],
    run: letters.discard,
  },
  ...gapCommands,
  recopyCommand,
  verifyCommand,
  cutoverCommand,
  {
    name: "services",
    help: "list registered services",
    run: cluster.services,
  },
  {
    name: "offsets",
    words: ["SOURCE"],
    help: "show where a source resumes, and what holds its offsets back",
    run: offsets.offsets,
  },
  {
    name: "offsets reset",
    words: ["SOURCE"],
    help: "reset the offsets of a source: its records are processed again",
    flags: [partition, {
      name: "to",
      value: "N|earliest",
      required: true,
      help: "sequence number of the next record, or the beginning",
    }, { name: "yes", help: "confirm that records will be delivered again" }],
    run: offsets.reset,
  },
  {
    name: "offsets skip",
    words: ["SOURCE"],
    help: "let offsets pass refused records that nobody sends again",
    flags: [partition],
    run: offsets.skip,
  },
  {
    name: "nodes",
    help: "list the routers of the cluster",
    run: cluster.nodes,
  },
  {
    name: "nodes add",
    words: ["NODE", "ADDRESS"],
    help: "add a router as a learner, without a vote",
    run: cluster.addNode,
  },
  {
    name: "nodes promote",
    words: ["NODE"],
    help: "give a learner its vote",
    run: cluster.promoteNode,
  },
  {
    name: "nodes remove",
    words: ["NODE"],
    help: "move a router's dead letters, and remove it for good",
    flags: [{
      name: "lose-dead-letters",
      help: "even if its dead letters cannot move; their loss is a gap",
    }],
    run: cluster.removeNode,
  },
  {
    name: "nodes transfer",
    words: ["[NODE]"],
    help: "make another router the leader",
    run: cluster.transferLead,
  },
  {
    name: "backup create",
    words: ["[ID]"],
    help: "create a snapshot on the first router",
    run: backups.create,
  },
  {
    name: "backup list",
    help: "list the snapshots of the first router",
    run: backups.list,
  },
  {
    name: "backup download",
    words: ["ID", "FILE"],
    help: "write a snapshot to a file",
    run: backups.download,
  },
  {
    name: "backup delete",
    words: ["ID"],
    help: "delete a snapshot",
    run: backups.remove,
  },
  {
    name: "backup restore",
    words: ["[ID]"],
    help: "replace the state of the cluster with a snapshot",
    flags: [{
      name: "file",
      short: "f",
      value: "FILE",
      help: 'snapshot file from "backup download"',
    }, {
      name: "dry-run",
      help: "only check whether the snapshot can be restored",
    }],
    run: backups.restore,
  },
  createToken,
  connectorsCommand,
  schemaCommand,
];
