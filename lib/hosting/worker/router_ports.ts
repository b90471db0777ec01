/** What a driver uses of the router: its memory, its gaps and its log. */
import { messageOf } from "../../base/errors.ts";
import { type Log, type LogLine, logTo, withFields } from "../../base/log.ts";
import type { StageMemory } from "../../connector/contract.ts";
import type { SourceGaps } from "./gap_gate.ts";
import type { Link } from "./link.ts";
import type { DriverCalls, RouterCalls } from "./worker_calls.ts";

export type Router = Link<DriverCalls, RouterCalls>;

export function memoryOf(router: Router): StageMemory {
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
export function logOf(router: Router): Log {
  const lines: LogLine[] = [];
  return logTo((line) => {
    if (lines.push(withFields(line, messageOf)) > 1) return;
    queueMicrotask(() => router.notify("log", lines.splice(0)));
  });
}
