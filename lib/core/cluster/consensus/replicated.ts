/**
 * The whole replicated state: the state machine, the addresses of the members, and the latest
 * requests. The requests make sure that a repeated command is applied once. The time that the
 * machine sees never decreases, even if the clock of a leader does.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { compactMembersLevel } from "../limits.ts";
import type { ConfChange, Entry } from "../raft/types.ts";
import { decodeConfChange } from "../raft/conf_change.ts";
import { decodeEnvelope, requestKey } from "./envelope.ts";
import { decodeMembershipContext } from "./membership_context.ts";
import { type Member, Members } from "./members.ts";
import { decodeHead, encodeHead } from "./replicated_head.ts";
import { RequestTable } from "./request_table.ts";
import { frames, unframed } from "./snapshot_frames.ts";
import type { StateMachine } from "./state_machine.ts";
import { emptyTimeline, extended, type Timeline } from "./timeline.ts";

/** The effect of an entry. */
export type EntryApplied<Event> =
  | {
    readonly kind: "command";
    readonly request: string;
    readonly answer: Uint8Array;
    readonly events: readonly Event[];
    /** True if the command replaced the whole state of the machine. */
    readonly replaced: boolean;
  }
  | {
    readonly kind: "membership";
    readonly request: string | undefined;
    readonly change: ConfChange;
  }
  | { readonly kind: "nothing" }
  /**
   * A later version wrote the entry. This node would compute another state than the others, so it
   * must stop.
   */
  | { readonly kind: "unreadable"; readonly error: ConveyorError };

const nothing = { kind: "nothing" } as const;

/** The replicated state of one node. */
export class Replicated<Event> {
  readonly #machine: StateMachine<Event>;
  #members: Members;
  #requests = new RequestTable();
  #atMs = 0;
  /** The highest level of an applied command. */
  #level = 0;
  #timeline = emptyTimeline;

  /** Starts empty, with the first members of a new cluster. */
  constructor(machine: StateMachine<Event>, members: readonly Member[] = []) {
    this.#machine = machine;
    this.#members = new Members(members);
  }

  get members(): Members {
    return this.#members;
  }

  /** Time of the last applied command. */
  get atMs(): number {
    return this.#atMs;
  }

  /** The level that every member must support: that of the applied commands, and at least the floor. */
  get levelNeeded(): number {
    return Math.max(this.#level, this.oldestLevel);
  }

  /** The floor: no command is written below this level. */
  get oldestLevel(): number {
    return this.#machine.oldestLevel ?? 0;
  }

  /** The terms of the applied entries. No command depends on it, so nodes may know more or less of it. */
  get timeline(): Timeline {
    return this.#timeline;
  }

  /** The highest level that this node supports. */
  get levelKnown(): number {
    return this.#machine.level ?? 0;
  }

  /** The answer of an applied request. */
  answerTo(request: string): Uint8Array | undefined {
    return this.#requests.get(request);
  }

  /** Applies the next committed entry. */
  apply(entry: Entry): EntryApplied<Event> {
    this.#timeline = extended(this.#timeline, entry, this.#atMs);
    const change = decodeConfChange(entry);
    if (change !== undefined) return this.#applyChange(change);
    if (entry.type !== "normal" || entry.data.length === 0) return nothing;
    const envelope = decodeEnvelope(entry.data, this.levelKnown);
    if (envelope === undefined) {
      return { kind: "unreadable", error: unreadable(entry) };
    }
    const { level } = envelope;
    this.#level = Math.max(this.#level, level);
    const request = requestKey(envelope.requestId);
    const known = this.#requests.get(request);
    if (known !== undefined) {
      return {
        kind: "command",
        request,
        answer: known,
        events: [],
        replaced: false,
      };
    }
    this.#atMs = Math.max(this.#atMs, envelope.atMs);
    const { answer, events, replaced = false } = this.#machine.apply(
      envelope.command,
      { index: entry.index, atMs: this.#atMs, level },
    );
    this.#requests.set(request, answer);
    return { kind: "command", request, answer, events, replaced };
  }

  /** The present state as a stream of frames. They can be read later and still show this moment. */
  snapshot(): Iterable<Uint8Array> {
    // Only copies the table here. To encode all of it would delay heartbeats by a tenth of a
    // second.
    const head = encodeHead({
      atMs: this.#atMs,
      level: this.#level,
      members: this.#members.list(),
      requests: this.#requests.entries(),
      timeline: this.#timeline,
    });
    const machine = this.#machine.snapshot();
    return frames((function* (): Generator<Uint8Array, void, void> {
      yield* head;
      yield* machine;
    })());
  }

  /**
   * Builds a state from `pieces` while they arrive. The returned function replaces the present
   * state with it. Both throw if the data is damaged, and then the present state stays.
   */
  async restoring(pieces: AsyncIterable<Uint8Array>): Promise<() => void> {
    const chunks = unframed(pieces);
    const requests = new RequestTable();
    const { atMs, level, members, timeline } = await decodeHead(
      chunks,
      this.levelKnown,
      (key, answer) => requests.set(key, answer),
    );
    const restoration = this.#machine.restoring();
    for await (const chunk of chunks) restoration.push(chunk);
    return () => {
      restoration.finish();
      this.#atMs = atMs;
      this.#level = level;
      this.#timeline = timeline;
      this.#members = new Members(members);
      this.#requests = requests;
    };
  }

  #applyChange(change: ConfChange): EntryApplied<Event> {
    const context = decodeMembershipContext(change.context);
    if (this.#level >= compactMembersLevel) this.#members.compact();
    this.#members.apply(change, context?.address ?? "");
    return {
      kind: "membership",
      request: context && requestKey(context.requestId),
      change,
    };
  }
}

function unreadable(entry: Entry): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot apply entry ${entry.index}: a later version of the router wrote it; start the version of the other nodes`,
  );
}
