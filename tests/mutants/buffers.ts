/** Removed guards of the buffer on disk. */
import type { Mutant } from "./mutant.ts";

type Bug = readonly [name: string, file: string, from: string, to: string];

function caughtBy(job: string, filter: string, ...bugs: Bug[]): Mutant[] {
  return bugs.map(([name, file, from, to]) => ({
    name: `disk buffer ${name}`,
    edits: [{ file: `lib/connectors/disk/${file}.ts`, from, to }],
    job: `integration/disk/${job}`,
    filter,
  }));
}

export const bufferMutants: readonly Mutant[] = [
  ...caughtBy("flush", "only after its flush", [
    "acks before its flush",
    "tables",
    '"synchronous = full"',
    '"synchronous = normal"',
  ]),
  ...caughtBy("damage", "a flipped byte", [
    "trusts a row without its checksum",
    "tables",
    "row.checksum === checksumOf(log, row)",
    "true",
  ]),
  ...caughtBy("damage", "a lost write-ahead log", [
    "ignores its mark",
    "store",
    "return withEnds(stored, marked)",
    "return stored",
  ]),
  ...caughtBy("damage", "a lost folder", [
    "writes on to a deleted file",
    "store",
    "this.#open && this.#open.fileId === fileId",
    "this.#open",
  ]),
  ...caughtBy("damage", "an older file", [
    "takes the offsets of an older file for its own",
    "cursor",
    "saved.offset <= log.end && !isOther",
    "saved.offset <= log.end",
  ]),
  ...caughtBy("commands", "other partitions", [
    "keeps records in partitions that have changed",
    "sink",
    "if (kept === 0)",
    "if (kept >= 0)",
  ]),
  {
    name: "disk buffer forgets a reset for some sinks after damage",
    edits: [{
      file: "lib/connectors/disk/definition.ts",
      from: "log: lineOf(id)",
      to: "log: id",
    }],
    job: "integration/buffer/keep",
    filter: "after damage of the file",
  },
  {
    name: "disk buffer stays unread after a restore",
    edits: [{
      file: "lib/router/handlers/cluster/backup_handler.ts",
      from: "await buffers.require(snapshotId);",
      to: "",
    }],
    job: "integration/disk/commands",
    filter: "a restore waits",
  },
  {
    name: "a drain deletes kept records without a confirmation",
    edits: [{
      file: "lib/router/handlers/admin/edits/pipeline_edits.ts",
      from: "kept && !call.metadata[confirmedKey]",
      to: "false",
    }],
    job: "integration/disk/commands",
    filter: "only after a confirmation",
  },
  {
    name: "a restore drains kept records without a confirmation",
    edits: [{
      file: "lib/router/handlers/admin/edits/restored_buffers.ts",
      from: "await this.#hosted.drainedRecords(before, plan)",
      to: "undefined",
    }],
    job: "integration/disk/commands",
    filter: "a restore drains no kept",
  },
  {
    name: "disk buffer outlives its pipeline after a kill",
    edits: [{
      file: "lib/router/hosting/stages/hosted_lifecycle.ts",
      from: "return noteDeletion(dataDir, plan)",
      to: "return undefined",
    }],
    job: "integration/disk/flush",
    filter: "a kill during a deletion",
  },
  {
    name: "buffer in NATS outlives its pipeline after a kill",
    edits: [{
      file: "lib/router/hosting/stages/hosted_lifecycle.ts",
      from: "dataDir && plan.created.length > 0",
      to: "dataDir && hasLocalBuffer(plan)",
    }],
    job: "integration/buffer/deletion",
    filter: "a kill during a deletion",
  },
  {
    name: "slot outlives its pipeline after a cancelled deletion",
    edits: [{
      file: "lib/router/handlers/admin/pipeline_deletion.ts",
      from: "signal: late.signal,",
      to: "signal: call,",
    }],
    job: "lib/router/handlers/admin/admin_handler",
    filter: "its caller has left",
  },
  {
    name: "slot of a new pipeline is removed with the old one",
    edits: [{
      file: "lib/router/handlers/admin/pipeline_deletion.ts",
      from: "plan && !state.pipelines.get(pipelineId)",
      to: "plan",
    }],
    job: "lib/router/handlers/admin/admin_handler",
    filter: "applied again",
  },
  {
    name: "buffer takes a record with other metadata for a repeat",
    edits: [{
      file: "lib/base/retry_digest.ts",
      from: "? !namesAttempt(value)",
      to: "? false",
    }],
    job: "lib/connectors/shared/buffer/unpacker",
  },
  {
    name: "buffer delivers a late write behind newer ones",
    edits: [{
      file: "lib/connectors/jetstream/sink.ts",
      from: "share, bytesMax, after))",
      to: "share, bytesMax))",
    }],
    job: "integration/buffer/late_writes",
  },
  {
    name: "buffer lets a clock decide that a record is late",
    edits: [{
      file: "lib/connectors/shared/buffer/unpacker.ts",
      from: "other.sequence > after && ",
      to: "",
    }],
    job: "lib/connectors/shared/buffer/unpacker",
  },
  {
    name: "buffer drops a record of the later of two writes",
    edits: [{
      file: "lib/connectors/shared/buffer/unpacker.ts",
      from: " && other.mark > mark",
      to: "",
    }],
    job: "lib/connectors/shared/buffer/unpacker",
  },
  {
    name: "disk buffer loses its pipeline in a restore",
    edits: [{
      file: "lib/router/handlers/admin/edits/restored_buffers.ts",
      from: "if (held.length === 0) continue;",
      to: "continue;",
    }],
    job: "integration/disk/commands",
    filter: "a restore removes no pipeline",
  },
  ...caughtBy("full", "give way to the backlog", [
    "takes no room from the settled records of another",
    "view",
    "!reclaim()",
    "true",
  ]),
  ...caughtBy("upkeep", "a clock that is wrong", [
    "expires by the wall clock",
    "logs",
    "keptSinceMs(keepMs, isOnce)",
    "Date.now() - keepMs",
  ]),
  ...caughtBy("upkeep", "another program", [
    "takes a busy log for an empty one",
    "tables",
    "result?.busy === 0",
    "true",
  ]),
  ...caughtBy("upkeep", "a large write", [
    "never empties its log while it is busy",
    "buffer_file",
    "isBusy && nowMs - this.#logEmptiedMs < diskLogAgeMs",
    "isBusy",
  ]),
  ...caughtBy("upkeep", "at max_bytes", [
    "deletes unsettled records for room",
    "logs",
    "this.#head.logs[index]!.settled, left",
    "this.#head.logs[index]!.end, left",
  ]),
  ...caughtBy("upkeep", "settled bytes", [
    "leaves deleted bytes in its file",
    "tables",
    '"secure_delete = on"',
    '"secure_delete = off"',
  ]),
  {
    name: "a write to a buffer on disk counts as a late write",
    job: "lib/router/hosting/stages/late_writes",
    filter: "never late",
    edits: [{
      file: "lib/pipelines/plan/compile.ts",
      from: "!stages[stage.index]!.facts.isInDataDir",
      to: "true",
    }],
  },
];
