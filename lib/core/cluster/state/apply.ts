/**
 * Dispatches each command to the aggregate that carries it out, then updates the aggregates that
 * depend on it. The table must have an entry for every kind of command of the wire, or this file
 * does not compile.
 */
import { Code } from "../../../base/errors.ts";
import {
  type ChangePipelines,
  type Command,
  LeaseKind,
  type LeaseRef,
  type SaveCheckpoint,
} from "../../../../proto/messages/state.ts";
import { decodeCommand } from "./command.ts";
import type { CommandKind } from "./command_levels.ts";
import { DraftPipelines } from "./draft_pipelines.ts";
import type { Signed } from "./history.ts";
import type { Pipelines } from "./pipelines.ts";
import { assignmentOf } from "./pull_assignments.ts";
import { resetOffsets, skipRefused } from "./reset_offsets.ts";
import { done, refuse } from "./rules.ts";
import type { Tables } from "./tables.ts";
import type { AppliedAt, Outcome, StateEvent } from "./types.ts";

type Reducer<C> = (tables: Tables, command: C, at: AppliedAt) => Outcome;

const reducers: {
  readonly [K in CommandKind]-?: Reducer<NonNullable<Command[K]>>;
} = {
  createPipeline: recorded((all, command, at) => all.create(command, at)),
  updatePipeline: withGaps(
    recorded((all, command, at) => all.update(command, at)),
  ),
  deletePipeline: withGaps(recorded((all, command) => all.delete(command))),
  setPipelineEnabled: recorded((all, command, at) =>
    all.setEnabled(command, at)
  ),
  changePipelines,
  commitOffsets: (tables, command, at) =>
    tables.offsets.commit(
      command,
      at,
      tables.partitionHolds,
      (nodeId, generation, sourceId, partition) => {
        const assignment = assignmentOf(
          tables.services.get(sourceId),
          partition,
        );
        return tables.nodes.owns(nodeId, generation, sourceId, assignment);
      },
    ),
  registerService: ({ services }, command, at) =>
    services.register(command, at),
  deregisterService: ({ services }, command) => services.deregister(command),
  setServiceHealth: ({ services }, command) => services.setHealth(command),
  setServiceDraining: ({ services }, command) => services.setDraining(command),
  expireLeases: (tables, { leases }, at) =>
    eachLease(tables, leases, (holder, lease) => holder.expire(lease, at)),
  reviveLeases: (tables, { leases }, at) =>
    eachLease(tables, leases, (holder, lease) => holder.revive(lease, at)),
  removeExpired: (tables, { leases }, at) =>
    eachLease(
      tables,
      leases,
      (holder, lease) => holder.removeExpired(lease, at),
    ),
  joinGroup: (tables, command, at) => tables.groups.join(command, at, tables),
  leaveGroup: (tables, command, at) => tables.groups.leave(command, at, tables),
  commitGroupOffsets: ({ groupOffsets, groups }, command, at) =>
    groupOffsets.commit(command, at, groups),
  raiseWatermarks: ({ watermarks }, command, at) =>
    watermarks.raise(command, at),
  saveCheckpoint: ({ checkpoints, services }, command, at) =>
    checkpoints.save(command, at, services),
  deleteCheckpoint: ({ checkpoints }, command) => checkpoints.delete(command),
  registerSidecar: ({ sidecars }, command, at) =>
    sidecars.register(command, at),
  deregisterSidecar: ({ sidecars }, command) => sidecars.deregister(command),
  setSidecarHealth: ({ sidecars }, command) => sidecars.setHealth(command),
  setSidecarDraining: ({ sidecars }, command) => sidecars.setDraining(command),
  tellSidecar: ({ sidecars }, command) => sidecars.tell(command),
  registerNode: ({ nodes }, command, at) => nodes.register(command, at),
  deregisterNode: ({ nodes }, command, at) => nodes.deregister(command, at),
  reportExclusions: ({ nodes }, command, at) => nodes.exclude(command, at),
  beginRestore: ({ restoreParts }, command) => restoreParts.begin(command),
  restorePart: ({ restoreParts }, command) => restoreParts.part(command),
  finishRestore: ({ restoreParts, checkpoints }, command) =>
    restoreParts.finish(command, checkpoints),
  cancelRestore: ({ restoreParts }, command) => restoreParts.cancel(command),
  releasePartitions: (tables, command, at) =>
    tables.groups.release(command, at, tables),
  resetOffsets: ({ offsets, partitionHolds }, command, at) =>
    resetOffsets(offsets, partitionHolds, command, at),
  skipRefused: ({ partitionHolds }, command) =>
    skipRefused(partitionHolds, command),
};

function reduce(tables: Tables, command: Command, at: AppliedAt): Outcome {
  const kind = Object.keys(command)[0] as CommandKind;
  return (reducers[kind] as Reducer<unknown>)(tables, command[kind], at);
}

/** The steps first run on a draft, so that a refused step leaves all pipelines as they are. */
function changePipelines(
  tables: Tables,
  { steps }: ChangePipelines,
  at: AppliedAt,
): Outcome {
  const draft = new DraftPipelines(tables.pipelines);
  for (const step of steps) {
    const outcome = draft.take(step, at.atMs);
    if (outcome.kind !== "done") return outcome;
  }
  const outcomes = steps.map((step) => reduce(tables, step, at));
  return done(outcomes.flatMap((it) => it.kind === "done" ? it.events : []));
}

/** A command that changes a pipeline, and enters its history. */
function recorded<C extends Signed & { readonly pipelineId: string }>(
  change: (pipelines: Pipelines, command: C, at: AppliedAt) => Outcome,
): Reducer<C> {
  return ({ pipelines, pipelineChanges }, command, at) => {
    const before = pipelines.get(command.pipelineId);
    const outcome = change(pipelines, command, at);
    return pipelineChanges.record(outcome, before, command, at.atMs);
  };
}

/** No crash can come between a change and its gaps. The proposer reports a gap that finds no room. */
function withGaps<C extends { readonly gaps: readonly SaveCheckpoint[] }>(
  change: Reducer<C>,
): Reducer<C> {
  return (tables, command, at) => {
    const outcome = change(tables, command, at);
    if (outcome.kind !== "done") return outcome;
    const events = command.gaps.flatMap((gap) => {
      const saved = tables.checkpoints.save(gap, at, tables.services);
      return saved.kind === "done" ? saved.events : [];
    });
    return { ...outcome, events: [...outcome.events, ...events] };
  };
}

/** Carries out a serialized command, or refuses it with the reason. */
export function applyCommand(
  tables: Tables,
  bytes: Uint8Array,
  at: AppliedAt,
): Outcome {
  const command = decodeCommand(bytes, at.level);
  if (typeof command === "string") {
    return refuse(Code.Unimplemented, "command", command, bytes);
  }
  const outcome = reduce(tables, command, at);
  return outcome.kind === "done"
    ? settleDependents(tables, outcome, at)
    : outcome;
}

/** Reassigns group partitions and pipeline stages if the events of a command require it. */
function settleDependents(
  tables: Tables,
  outcome: Extract<Outcome, { kind: "done" }>,
  at: AppliedAt,
): Outcome {
  const { groups, assignments, pipelines, sidecars } = tables;
  for (const event of outcome.events) {
    groups.markAffected(event, pipelines);
    assignments.markAffected(event, pipelines);
  }
  const regrouped = groups.reassignMarked(at, tables);
  const placed = assignments.placeMarked(at, pipelines, sidecars);
  for (const event of outcome.events) {
    if (event.kind !== "sidecarChanged") continue;
    const { sidecarId, registrationId } = event.sidecar;
    if (event.change === "removed") continue;
    if (event.before?.registrationId === registrationId) continue;
    // The answer to a registration contains these assignments, so they count as delivered.
    const told = assignments.versions(sidecarId);
    sidecars.tell({ sidecarId, registrationId, told, toldDraining: false });
  }
  if (regrouped.length + placed.length === 0) return outcome;
  return { ...outcome, events: [...outcome.events, ...regrouped, ...placed] };
}

/** An aggregate whose entries have leases. */
interface LeaseHolders {
  expire(lease: LeaseRef, at: AppliedAt): readonly StateEvent[];
  revive(lease: LeaseRef, at: AppliedAt): readonly StateEvent[];
  removeExpired(lease: LeaseRef, at: AppliedAt): readonly StateEvent[];
}

function eachLease(
  tables: Tables,
  leases: readonly LeaseRef[],
  change: (holders: LeaseHolders, lease: LeaseRef) => readonly StateEvent[],
): Outcome {
  const events = leases.flatMap((lease) => {
    const holders = holdersOf(tables, lease.kind);
    return holders ? change(holders, lease) : [];
  });
  return done(events);
}

/** Undefined if this version does not know the kind of lease. */
function holdersOf(tables: Tables, kind: LeaseKind): LeaseHolders | undefined {
  switch (kind) {
    case LeaseKind.Service:
      return tables.services;
    case LeaseKind.Sidecar:
      return tables.sidecars;
    case LeaseKind.Node:
      return tables.nodes;
    case LeaseKind.Restore:
      return tables.restoreParts;
    default:
      return undefined;
  }
}
