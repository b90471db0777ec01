/** Makes the context that all parts of one flow share. */
import { log } from "../../../base/log.ts";
import { AckTracker } from "../acks/ack_tracker.ts";
import { Budget } from "../acks/budget.ts";
import { CallHold } from "../call_hold.ts";
import { CallLedger } from "../call_ledger.ts";
import { FlowCounters } from "../counters.ts";
import { DeadLetterLog } from "../dead_letter_log.ts";
import type { FlowContext, FlowPorts } from "../flow_context.ts";
import { type FlowOptions, resolveFlowOptions } from "../flow_options.ts";
import { OpenWrites } from "../open_writes.ts";
import { Tracer } from "../traces/tracer.ts";
import { Views } from "../views.ts";

export function newContext(
  ports: FlowPorts,
  options: FlowOptions,
  flushAcks: () => void,
): FlowContext {
  const resolved = resolveFlowOptions(options);
  const budget = new Budget(resolved.bounds);
  const views = new Views();
  return {
    isDraining: false,
    ports,
    options: resolved,
    budget,
    tracker: new AckTracker(budget),
    tracer: ports.spans && new Tracer(ports.spans, ports),
    counters: new FlowCounters(),
    taps: new Set(),
    views,
    releaseBatch: (view) => views.release(view, ports),
    calls: new CallLedger(),
    deadLetterLog: new DeadLetterLog(ports.clock, ports.warn ?? log.warn),
    openWrites: ports.noteOpenWrites &&
      new OpenWrites(ports.noteOpenWrites, ports.scheduler),
    replays: new Map(),
    hold: new CallHold(flushAcks),
    flushAcks,
  };
}
