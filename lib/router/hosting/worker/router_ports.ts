/** What a driver uses of the router: the context of its stage, with its memory, its gaps and its log. */
import { messageOf } from "../../../base/errors.ts";
import {
  type Log,
  type LogLine,
  logTo,
  withFields,
} from "../../../base/log.ts";
import { Pulse } from "../../../connectors/shared/connection/pulse.ts";
import type {
  StageContext,
  StageMemory,
} from "../../../connectors/shared/contract/contract.ts";
import { TargetKeyNote } from "../../../connectors/shared/sink/target_key.ts";
import { InputProgress } from "../../../connectors/shared/source/input_progress.ts";
import type { SourceGaps } from "./gap_gate.ts";
import type { Link } from "./link.ts";
import { StageTypes } from "./stage_types.ts";
import type { DriverCalls, DriverSetup, RouterCalls } from "./worker_calls.ts";

export type Router = Link<DriverCalls, RouterCalls>;

export function contextOf(router: Router, setup: DriverSetup): StageContext {
  const { pipelineId, stageId, nodeId, dirs, privatePaths, runId } = setup;
  const log = logOf(router), memory = memoryOf(router), gaps = gapsOf(router);
  return {
    pipelineId,
    stageId,
    nodeId,
    dirs,
    privatePaths,
    dataDir: setup.dataDir,
    log,
    countValues: (kind, count) => router.notify("countValues", { kind, count }),
    reportRequests: (it) => router.notify("reportRequests", it),
    run: runId === undefined ? undefined : {
      id: runId,
      outputClosed: () => router.call("outputClosed", undefined),
      awsKeys: (login) => router.call("awsKeys", login),
      input: new InputProgress((it) => router.notify("expects", it)),
      wrote: ({ schema, name }, rows) =>
        router.notify("wrote", { schema, name, rows }),
    },
    memory,
    pulse: new Pulse(() => router.notify("progressed", undefined)),
    gaps: {
      keep: (gap) => gaps.keep(0, gap),
      pass: (signal) => gaps.pass(0, signal),
    },
    targetKeys: new TargetKeyNote(memory, log, setup.options),
    feed: {
      recopy: (wanted) => router.call("recopyFeed", wanted),
      isDirect: () => router.call("isFeedDirect", undefined),
      firstTables: () => router.call("firstTables", undefined),
      typeRules: () => router.call("typeRules", undefined),
    },
    types: new StageTypes(stageId, log, memory),
    sinksBehind: () => router.call("sinksBehind", undefined),
    keyOrigins: () => router.call("keyOrigins", undefined),
    feeders: () => router.call("feeders", undefined),
    awaitsTypes: () => router.call("awaitsTypes", undefined),
    newTableRefusal: () => router.call("newTableRefusal", undefined),
  };
}

function memoryOf(router: Router): StageMemory {
  return {
    load: (name) => router.call("loadText", name),
    save: (name, text) => router.call("saveText", { name, text }),
    changed: (name, known, signal) =>
      router.call("changedText", { name, known }, signal),
  };
}

export function gapsOf(router: Router): SourceGaps {
  return {
    keep: (partition, gap) => router.call("keepGap", { ...gap, partition }),
    pass: (partition, signal) => router.call("passGaps", partition, signal),
  };
}

/** Lines that are written together cross in one message. */
function logOf(router: Router): Log {
  const lines: LogLine[] = [];
  return logTo((line) => {
    if (lines.push(withFields(line, messageOf)) > 1) return;
    queueMicrotask(() => router.notify("log", lines.splice(0)));
  });
}
