// Pure: no I/O, no clock, no randomness.
/**
 * Says why a stage is no faster, and which option would help. A router cannot see into a service, so advice that
 * depends on the service says so.
 */
import type { StageLimit } from "../../../../proto/messages/router.ts";
import { quote } from "../../../base/errors.ts";
import { smallBatchRecords } from "../../limits.ts";
import type {
  ConnectorSettings,
  FunctionSettings,
} from "../../topology/types.ts";
import type { StageFacts } from "./stage_facts.ts";

/** Time for which records wait beside an idle replica before the status says so. */
const idleReplicaMs = 1_000;

export function reasonOf(stage: StageFacts): StageLimit {
  if (!stage.isPaced) return withoutQuota(stage);
  // Two short outages look like a quota too. But then the stage calls without a pause.
  const hasNoPause = stage.openCalls >= allowedCalls(stage) &&
    stage.silentMs <= stage.callMs && !stage.isTroubled;
  if (!hasNoPause) return quota;
  const limit = withoutQuota(stage);
  const reason =
    `${limit.reason}. Its service has also refused calls lately, and may have a quota`;
  return { ...limit, reason };
}

function withoutQuota(stage: StageFacts): StageLimit {
  const { settings } = stage, { hosted } = settings.selector;
  if (stage.isAtRate) return rate;
  if (settings.kind === "sink" && settings.delivery === "pull") return pulled;
  if (hosted?.kind === "function") return ofFunction(stage, hosted);
  if (hosted?.kind === "connector") return ofConnector(stage, hosted);
  const limit = ofService(stage);
  return limit.kind === "idle_replicas" ? limit : withBatches(stage, limit);
}

/** The field `advice` of a status. It comes sooner than a limit, and covers only idle replicas. */
export function idleAdvice(stage: StageFacts): string | undefined {
  const { queued, waitMs, isTroubled, openCalls } = stage;
  if (queued === 0 || waitMs < idleReplicaMs || isTroubled) return undefined;
  if (openCalls === 0 || openCalls >= healthyOf(stage)) return undefined;
  if (stage.isPaced || stage.isAtRate) return undefined;
  const { kind, advice } = ofService(stage);
  if (kind === "idle_replicas") return `${idleText(stage)}. ${advice}`;
  if (kind !== "order" || advice === partitions.advice) return undefined;
  const keys =
    '"parallelism" keeps the order of each key, or of each partition without keys: give the records more keys';
  const hasLanes = allowedCalls(stage) >= healthyOf(stage);
  return `${idleText(stage)}. ${hasLanes ? keys : useReplicas}`;
}

type Words = Pick<StageLimit, "reason" | "advice">;

/** The sentence of `status` and `once`. */
export function limitText(stageId: string, limit: Words): string {
  return `Stage ${quote(stageId)} limits the pipeline: ${reasonText(limit)}`;
}

export function reasonText({ reason, advice }: Words): string {
  return advice ? `${reason}. ${advice}.` : `${reason}.`;
}

const useReplicas =
  '"parallelism: auto" uses all replicas, and keeps the order of each key';

const quota: StageLimit = {
  kind: "quota",
  reason: 'its service answers "busy", so the stage keeps to that quota',
  option: "",
  advice: "Raise the quota of the service",
};

const rate: StageLimit = {
  kind: "rate",
  reason: "it keeps to the rate that the pipeline sets",
  option: "rate",
  advice: 'Raise "rate", if the service allows more',
};

const pulled: StageLimit = {
  kind: "consumers",
  reason: "its consumers take the records no faster",
  option: "",
  advice: "",
};

const mirror: StageLimit = {
  kind: "mirror",
  reason: "a mirror needs its changes in order, one call at a time",
  option: "",
  advice: "",
};

const statedCalls: StageLimit = {
  kind: "stated_calls",
  reason: "each replica has as many calls as it states that it can take",
  option: "",
  advice: "Start more replicas",
};

const room: StageLimit = {
  kind: "room",
  reason: "the next stage has no room for the results of more calls",
  option: "queue_records",
  advice: 'Raise "queue_records" of the next stage',
};

const partitions: StageLimit = {
  kind: "order",
  reason: "each partition has one call at a time, at its member of the group",
  option: "",
  advice: "Spread the records over more partitions and members",
};

function ofService(stage: StageFacts): StageLimit {
  if (stage.settings.selector.loadBalance === "partition") {
    return stage.lacksRoom ? room : partitions;
  }
  const held = heldCalls(stage), allowed = allowedCalls(stage);
  if (held) return held;
  if (stage.replicas?.isFull) {
    const hasLanes = stage.settings.followsReplicas ||
      allowed > stage.openCalls;
    return hasLanes ? statedCalls : {
      ...statedCalls,
      option: "parallelism",
      advice: `${statedCalls.advice}, and set ${moreCalls(stage)}`,
    };
  }
  if (usedCalls(stage) >= healthyOf(stage)) return allCalls(stage, "service");
  return {
    kind: "idle_replicas",
    reason: idleText(stage),
    option: "parallelism",
    advice: useReplicas,
  };
}

function ofFunction(
  stage: StageFacts,
  { network }: FunctionSettings,
): StageLimit {
  if (!network) {
    const limit = heldCalls(stage) ?? {
      kind: "function",
      reason: "its function is busy all the time",
      option: "parallelism",
      advice: `Set ${moreCalls(stage)}, if the router has idle cores`,
    };
    return withBatches(stage, limit);
  }
  // All lanes share one process, so `parallelism` adds nothing.
  const { concurrency, rate } = network;
  const reason = `its function handles ${
    counted(concurrency, "record")
  } at a time`;
  if (rate > 0) {
    return {
      kind: "function",
      reason: `${reason}, with at most ${counted(rate, "request")} a second`,
      option: "function.rate",
      advice:
        'Raise "function.rate", or "function.concurrency" if the requests stay below that rate',
    };
  }
  if (stage.settings.batch.recordsMax <= concurrency) {
    return smallBatches(stage, ' above "function.concurrency", and that too');
  }
  return {
    kind: "function",
    reason,
    option: "function.concurrency",
    advice:
      'Raise "function.concurrency". Records with the same key still go one at a time',
  };
}

/** More calls are advised only for a web server. Files and tables have locks, for which further calls may only wait. */
function ofConnector(
  stage: StageFacts,
  { name }: ConnectorSettings,
): StageLimit {
  const reason = `its connector "${name}" is busy all the time`;
  const busy = { kind: "connector", reason, option: "", advice: "" };
  const { requestsPer } = stage.settings;
  if (!requestsPer) return withBatches(stage, busy);
  const limit = heldCalls(stage) ?? allCalls(stage, "server");
  if (requestsPer === "batch") return withBatches(stage, limit);
  return limit.kind !== "order" ? limit : {
    ...busy,
    option: "concurrency",
    advice: 'Raise "concurrency" of the connector, if order does not matter',
  };
}

/** Why a higher `parallelism` would open no further call. Undefined if it would. */
function heldCalls(stage: StageFacts): StageLimit | undefined {
  const { settings, openCalls, lacksRoom, replicas } = stage;
  if (settings.stopsAtFailure) return mirror;
  const allowed = allowedCalls(stage), orderedCalls = stage.orderedCalls();
  const isUnused = openCalls < allowed && !replicas?.isFull;
  if (isUnused && lacksRoom) return room;
  // If one key has most of the records, its lane has other keys too.
  const isSkewed = isUnused && orderedCalls < Infinity &&
    2 * openCalls <= allowed;
  if (orderedCalls > Math.max(1, openCalls) && !isSkewed) return undefined;
  const advice = "Give the records more keys";
  return {
    kind: "order",
    reason:
      "it keeps the order of each key, or of each partition without keys, and the records have too few",
    option: isUnused ? "" : "parallelism",
    advice: isUnused ? advice : `${advice}, and set ${moreCalls(stage)}`,
  };
}

function allCalls(stage: StageFacts, target: string): StageLimit {
  const calls = counted(usedCalls(stage), "call");
  return {
    kind: "calls",
    reason: `it makes ${calls} at a time, and may open no more`,
    option: "parallelism",
    advice: `Set ${moreCalls(stage)}, if the ${target} can take more calls`,
  };
}

/** Calls of one size do not show whether a larger call would be cheaper, so the other advice stays. */
function withBatches(stage: StageFacts, other: StageLimit): StageLimit {
  const { recordsMax } = stage.settings.batch;
  const areFull = Math.ceil(stage.callRecords) >= recordsMax;
  if (recordsMax > smallBatchRecords || !areFull) return other;
  const limit = smallBatches(
    stage,
    ", if larger calls take less time for each record",
  );
  return {
    ...limit,
    reason: `${limit.reason}, and ${other.reason}`,
    advice: [limit.advice, other.advice].filter(Boolean).join(". "),
  };
}

function smallBatches({ settings }: StageFacts, detail: string): StageLimit {
  const size = counted(settings.batch.recordsMax, "record");
  return {
    kind: "small_batches",
    reason: `its batches have only ${size}`,
    option: "batch.max_records",
    advice: `Raise "batch.max_records"${detail}`,
  };
}

function idleText(stage: StageFacts): string {
  const healthy = healthyOf(stage);
  return `records wait while only ${stage.openCalls} of ${healthy} replicas have a call`;
}

function moreCalls(stage: StageFacts): string {
  return `"parallelism" above ${usedCalls(stage)}`;
}

/** With `any_order`, a lane has several calls. */
function usedCalls(stage: StageFacts): number {
  return Math.max(stage.openCalls, allowedCalls(stage));
}

function allowedCalls(stage: StageFacts): number {
  const { followsReplicas, parallelism } = stage.settings;
  return followsReplicas ? healthyOf(stage) : parallelism;
}

function healthyOf({ replicas }: StageFacts): number {
  return replicas?.healthy || 1;
}

function counted(count: number, thing: string): string {
  return `${count} ${thing}${count === 1 ? "" : "s"}`;
}
