/**
 * Keeps nodes with different histories apart, which Raft assumes cannot exist. No message passes between
 * them, so neither the higher term nor the longer log wins. The side that keeps a leader wins, because it
 * has a majority and is serving. A node of the other side stops with `OtherHistoryError`.
 */
import type { Clock } from "../../../base/clock.ts";
import { knownPeersMax } from "../limits.ts";
import type { LogPosition, Message } from "../raft/types.ts";
import type { RaftStore } from "../store/store.ts";
import type { Driver } from "./driver.ts";
import { OtherHistoryError } from "./refusal.ts";
import type { Replicated } from "./replicated.ts";
import type { ConsensusSettings } from "./settings.ts";
import { contradicts, differ, extended, type Timeline } from "./timeline.ts";
import type { Hello } from "./transport.ts";

/** Election timeouts for which a node with another history must lead. A leader without a majority lasts two. */
const historyYieldElections = 3;
/** Election timeouts after which another history that has not ended raises the alert. */
const historyAlertElections = 15;
/** Election timeouts for which candidates wait for a peer that has come with more committed entries. */
const longerLogElections = 5;

export interface HistoryGuardParts {
  readonly store: Pick<RaftStore, "view" | "incarnation">;
  readonly driver: Pick<Driver<unknown>, "role" | "term" | "fail" | "withCore">;
  readonly replicated: Pick<Replicated<unknown>, "timeline" | "atMs">;
  readonly settings: ConsensusSettings;
  readonly clock: Clock;
}

/** The present run of a peer. */
interface Met {
  readonly run: number;
  readonly atMs: number;
  timeline: Timeline;
  /** Set once the peer is known to have another history. */
  differsSinceMs?: number;
  /** The latest unbroken series of its heartbeats while this node had no leader. */
  lead?: { readonly sinceMs: number; readonly lastMs: number };
}

export class HistoryGuard {
  readonly #parts: HistoryGuardParts;
  readonly #electionMs: number;
  readonly #met = new Map<number, Met>();
  /** Called when a difference shows after the Hellos. The peer needs a new Hello to see it too. */
  onFork: ((nodeId: number) => void) | undefined;
  /** Called at each message of a peer whose other history has not ended by itself. */
  onOtherHistory: ((what: string) => void) | undefined;

  constructor(parts: HistoryGuardParts) {
    this.#parts = parts;
    this.#electionMs = parts.settings.electionTicks * parts.settings.tickMs;
  }

  /** The timeline of this node, with the committed entries that it has not applied yet. */
  get timeline(): Timeline {
    const { store: { view }, replicated } = this.#parts;
    const { commit } = view.initialState().hardState;
    const first = Math.max(1, view.firstIndex() - 1);
    let { timeline } = replicated;
    if (timeline.end + 1 < first) timeline = { starts: [], end: first - 1 };
    for (let index = timeline.end + 1; index <= commit; index++) {
      const position = { index, term: view.term(index) };
      timeline = extended(timeline, position, replicated.atMs);
    }
    return timeline;
  }

  /** True if the Hello shows another history. */
  differsFrom({ timeline }: Hello): boolean {
    return differ(this.timeline, timeline);
  }

  /** Takes the Hello of an admitted peer. */
  meet(hello: Hello): void {
    const { nodeId, timeline, run } = hello;
    const known = this.#met.get(nodeId);
    const met = known?.run === run
      ? known
      : { run, atMs: this.#parts.clock.monotonicMs(), timeline };
    if (timeline.end > met.timeline.end) met.timeline = timeline;
    // The peer that connected last is forgotten last.
    this.#met.delete(nodeId);
    this.#met.set(nodeId, met);
    if (this.#met.size > knownPeersMax) {
      this.#met.delete(this.#met.keys().next().value!);
    }
    if (this.differsFrom(hello)) this.#separate(nodeId, met);
  }

  /** The messages that the core may see. */
  filter(messages: readonly Message[]): Message[] {
    const own = this.timeline;
    return messages.filter((message) => this.#passes(message, own))
      .map((message) => this.#withSafeCommit(message, own));
  }

  #passes(message: Message, own: Timeline): boolean {
    const met = this.#met.get(message.from);
    if (met === undefined) return true;
    if (met.differsSinceMs !== undefined) {
      this.#watch(message, met, met.differsSinceMs);
      return false;
    }
    if (differ(own, met.timeline) || this.#isContradicted(message, own)) {
      this.#separate(message.from, met);
      this.onFork?.(message.from);
      return false;
    }
    return !this.#wouldLoseEntries(message);
  }

  /** A former leader may have other entries, but the present one may not. */
  #isContradicted(message: Message, own: Timeline): boolean {
    const position = leaderPositionIn(message, own.end);
    return position !== undefined && contradicts(own, position) &&
      message.term >= this.#parts.driver.term;
  }

  /** A peer that has just come with more committed entries gets time to win the election. */
  #wouldLoseEntries({ type, index }: Message): boolean {
    if (type !== "MsgPreVote") return false;
    const oldestMs = this.#parts.clock.monotonicMs() -
      longerLogElections * this.#electionMs;
    return this.#met.values().some(({ atMs, timeline, differsSinceMs }) =>
      atMs > oldestMs && differsSinceMs === undefined && timeline.end > index
    );
  }

  /**
   * The commit index of a heartbeat relies on acks that an older disk has forgotten. So it counts only
   * if the leader itself wrote that entry here. A store at its first opening is no copy.
   */
  #withSafeCommit(message: Message, own: Timeline): Message {
    const { type, commit, term } = message;
    const { view, incarnation } = this.#parts.store;
    if (type !== "MsgHeartbeat" || incarnation === 1) return message;
    const isSafe = commit <= own.end ||
      commit <= view.lastIndex() && view.term(commit) === term;
    return isSafe ? message : { ...message, commit: 0 };
  }

  #separate(nodeId: number, met: Met): void {
    met.differsSinceMs ??= this.#parts.clock.monotonicMs();
    this.#parts.driver.withCore((node) => {
      if (node.status().lead === nodeId) node.forgetLeader();
    });
  }

  /** Gives way to a lasting leader of the other history, or raises the alert. */
  #watch({ type, from }: Message, met: Met, differsSinceMs: number): void {
    const { clock, driver } = this.#parts, nowMs = clock.monotonicMs();
    const electionsSince = (ms: number) => (nowMs - ms) / this.#electionMs;
    if (electionsSince(differsSinceMs) >= historyAlertElections) {
      this.onOtherHistory?.(
        `node ${from} has committed other changes than this one, as after a restore of older disks`,
      );
    }
    if (type !== "MsgHeartbeat" || driver.role.lead !== 0) return;
    const { lead } = met;
    const isUnbroken = lead && electionsSince(lead.lastMs) < 1;
    met.lead = { sinceMs: isUnbroken ? lead.sinceMs : nowMs, lastMs: nowMs };
    if (electionsSince(met.lead.sinceMs) >= historyYieldElections) {
      driver.fail(new OtherHistoryError(from));
    }
  }
}

/** An entry of the leader's log that the message shows, if possible the last one up to `end`. */
function leaderPositionIn(
  { type, term, index, logTerm, entries, snapshot }: Message,
  end: number,
): LogPosition | undefined {
  // A leader answers reads only after it has committed an entry of its own term.
  if (type === "MsgReadIndexResp") return { index, term };
  if (type !== "MsgApp") return snapshot;
  return entries.findLast((entry) => entry.index <= end) ??
    { index, term: logTerm };
}
