// Pure: no I/O, no clock, no randomness.
/**
 * Decides whether the numbers of a producer may have been used, from the last turn that the cluster has stored for the
 * partition.
 *
 * For example, producer A begins at 1, so its turn is open. Its router acks 50 records, stores the offset 30, and is
 * killed. If A connects again, it is returning, and hears nothing. If B is offered 31, it finds the open turn, and gets
 * a warning. After a clean end, the turn is closed with `usedBelow` 51. B then gets a warning only if it begins below
 * 51: it has asked too early, or a reset or a restore has lowered the offset.
 */
import {
  type NoteTurnRequest,
  type NoteTurnResponse,
  type StoredTurn,
  TurnStep,
} from "../../../proto/messages/checkpoint.ts";
import { doubts } from "../../records/flow/admission/offers.ts";

/** What the cluster knows of a partition. */
export interface PartitionPast {
  readonly last: StoredTurn | undefined;
  /** The number after the committed offset, or 0. */
  readonly next: bigint;
  /** Rises with each reset of the offset. */
  readonly epoch: number;
  /** Differs after each recovery, and after each restore of the disks. */
  readonly clusterId: string;
  /** True if a restore can have undone the partition's first turn. */
  readonly mayLackTurn?: boolean;
}

/** The turn to store. It is `past.last` itself if nothing changes. */
export function turnAfter(
  request: NoteTurnRequest,
  past: PartitionPast,
): StoredTurn | undefined {
  const { last } = past;
  const isSameProcess = last?.processId === request.processId;
  switch (request.step) {
    case TurnStep.Begin:
    case TurnStep.BeginLate:
      // A note can be repeated, or arrive after that of a later turn.
      if (isSameProcess && last.turn >= request.turn) return last;
      return last && isReturning(request, last)
        ? continued(request, last, past)
        : begun(request, past);
    case TurnStep.End: {
      if (!isSameProcess || last.turn !== request.turn) return last;
      const usedBelow = highest(last.usedBelow, request.usedBelow);
      return { ...last, isOpen: false, usedBelow };
    }
    case TurnStep.Pass:
      return passed(request, past);
    case TurnStep.Unspecified:
      return last;
    default:
      return request.step satisfies never;
  }
}

export function answerOf(
  request: NoteTurnRequest,
  past: PartitionPast,
  turn: StoredTurn,
): NoteTurnResponse {
  const { ownFrom, isReturning, isOffered, doubt } = turn;
  const followsFreshEvents = request.replays && countsFreshEvents(past);
  return { ownFrom, isReturning, isOffered, doubt, followsFreshEvents };
}

/** True if fresh events have raised the offset. After a reset, it is the position that an operator has chosen. */
export function countsFreshEvents(
  { last, epoch }: Pick<PartitionPast, "last" | "epoch">,
): boolean {
  return last?.freshEventsEpoch !== undefined && last.freshEventsEpoch >= epoch;
}

function isReturning(request: NoteTurnRequest, last: StoredTurn): boolean {
  return last.producer === request.producer && !request.isNew && !last.isPassed;
}

/** The last turn keeps its doubts for the next producer that they concern. */
function passed(
  request: NoteTurnRequest,
  past: PartitionPast,
): StoredTurn | undefined {
  const { last } = past;
  if (
    request.replays && (!last?.replays || last.freshEventsEpoch !== undefined)
  ) {
    const turn = last ?? { ...begun(request, past), isOpen: false };
    return {
      ...turn,
      isPassed: true,
      replays: true,
      freshEventsEpoch: undefined,
    };
  }
  if (request.findsNumbers && !request.replays && !countsFreshEvents(past)) {
    const turn = last ?? emptyTurn(request, past);
    return { ...turn, isPassed: true, freshEventsEpoch: BigInt(past.epoch) };
  }
  if (!last || last.isPassed || last.producer === request.producer) return last;
  return { ...last, isPassed: true };
}

/** Stands for a partition without a turn. If a restore can have undone one, that doubt stays. */
function emptyTurn(request: NoteTurnRequest, past: PartitionPast): StoredTurn {
  const clusterId = past.mayLackTurn ? "" : past.clusterId;
  return { ...begun(request, past), clusterId, isOpen: false, usedBelow: 0n };
}

function continued(
  { processId, turn, first, isOffered }: NoteTurnRequest,
  last: StoredTurn,
  { clusterId }: PartitionPast,
): StoredTurn {
  // A crash or a recovery may have lost the offset of all records before the first one.
  const mayLack = last.isOpen && last.processId !== processId ||
    last.clusterId !== clusterId;
  return {
    ...last,
    processId,
    turn,
    clusterId,
    isOpen: true,
    isReturning: true,
    isOffered: isOffered || last.isOffered,
    usedBelow: highest(last.usedBelow, mayLack ? first : 0n),
  };
}

function begun(request: NoteTurnRequest, past: PartitionPast): StoredTurn {
  const { producer, processId, turn, step, hasKeys } = request;
  const { last, clusterId } = past;
  // By the time of a late note, the producer's own records have raised the offset.
  const next = step === TurnStep.Begin ? past.next : 0n;
  const ownFrom = highest(next, request.usedBelow, last?.usedBelow ?? 0n);
  // The producers of one source usually run the same program.
  const inherits = request.mayBeOffered || last?.producer === producer;
  const isOffered = request.isOffered || inherits && last?.isOffered === true;
  return {
    producer,
    processId,
    turn,
    clusterId,
    isOpen: true,
    isReturning: false,
    isPassed: false,
    replays: false,
    freshEventsEpoch: last?.freshEventsEpoch,
    isOffered,
    ownFrom,
    usedBelow: ownFrom,
    doubt: isOffered && !hasKeys ? doubtOf(request, ownFrom, past) : "",
  };
}

function doubtOf(
  { partition, first, processId }: NoteTurnRequest,
  ownFrom: bigint,
  { last, clusterId, mayLackTurn }: PartitionPast,
): string {
  if (first < ownFrom) return doubts.used(partition, first);
  if (last === undefined) return mayLackTurn ? doubts.restored(partition) : "";
  if (last.clusterId !== clusterId) return doubts.restored(partition);
  // A process knows all numbers of its own turns.
  if (last.processId === processId) return "";
  return last.isOpen ? doubts.open(partition) : "";
}

function highest(...numbers: bigint[]): bigint {
  return numbers.reduce((a, b) => a > b ? a : b);
}
