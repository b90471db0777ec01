/**
 * Selects the level of each command in the log. A cluster can have routers of two versions, and
 * they must compute the same state from the same log. So each entry contains its level, and every
 * version applies an entry of a level in the same way.
 *
 * Members exchange their levels when they open a stream. A router keeps its level until it
 * restarts, so the last known level of an absent member still counts. If the member returns with a
 * level below that of the log, the others refuse it. It could not apply the new entries either, so it
 * stops with an error.
 *
 * Once the log contains an entry of a level, that level stays available. Every member supported it
 * then, and routers without it are not admitted. The same holds for the floor from the start, so a
 * silent member counts as having it.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { answers } from "../../../base/released_texts.ts";
import { knownPeersMax } from "../limits.ts";

/** The levels at which a command can be written. */
export interface CommandLevels {
  /** The level at which the whole command takes effect. */
  readonly full: number;
  /** The lowest level at which the command can be written. */
  readonly least: number;
}

/** The levels of a command that can be written at any level. */
export const anyLevel: CommandLevels = { full: 0, least: 0 };

/** Why a router below the needed level is refused, and the steps that work. */
export const tooOld: string =
  "its version is too old to run beside the other routers. " +
  "Stop all routers that have this old version, and start the new version on their data directories";

/** The levels of the cluster's members, as far as one node knows them. */
export class MemberLevels {
  readonly #nodeId: number;
  readonly #own: number;
  /** Levels by node id. The most recently updated member is last. */
  readonly #levels: Map<number, number> = new Map();

  /** Creates the table of node `nodeId`, which supports the level `own`. */
  constructor(nodeId: number, own: number) {
    this.#nodeId = nodeId;
    this.#own = own;
  }

  /** Stores the level that a member has sent. */
  learn(nodeId: number, level: number): void {
    this.#levels.delete(nodeId);
    this.#levels.set(nodeId, level);
    if (this.#levels.size > knownPeersMax) {
      this.#levels.delete(this.#levels.keys().next().value!);
    }
  }

  /**
   * The level that a node supports. Undefined if it has not sent its level since this node started.
   */
  of(nodeId: number): number | undefined {
    return nodeId === this.#nodeId ? this.#own : this.#levels.get(nodeId);
  }

  /** The highest level that this node and all `members` are known to support. */
  common(members: readonly number[]): number {
    return Math.min(this.#own, ...members.map((id) => this.of(id) ?? 0));
  }

  /** True if `level` may become available as soon as the silent members have sent their levels. */
  mayRise(level: number, members: readonly number[]): boolean {
    const levels = members.map((id) => this.of(id));
    return levels.includes(undefined) &&
      levels.every((known) => known === undefined || known >= level);
  }

  /** Throws if the member is known not to support `level`. */
  require(level: number, member: number): void {
    if ((this.of(member) ?? level) < level) throw this.refusal(level, [member]);
  }

  /** The error for a command that needs a higher level. It names the `members` that prevent it. */
  refusal(level: number, members: readonly number[]): ConveyorError {
    const behind = members.filter((id) => (this.of(id) ?? 0) < level);
    const [unknown, older] = [true, false].map((isUnknown) =>
      behind.filter((id) => (this.of(id) === undefined) === isUnknown)
    );
    const reasons = [
      older!.length > 0 &&
      `${nodes(older!)} must be updated to this version of the router`,
      unknown!.length > 0 &&
      `${
        nodes(unknown!)
      } must be started, or removed from the cluster, ${answers.unknownVersion}`,
    ].filter((reason) => reason !== false);
    return new ConveyorError(
      Code.FailedPrecondition,
      `Cannot apply the request: not every router of the cluster supports it: ${
        reasons.join("; ")
      }`,
    );
  }
}

function nodes(ids: readonly number[]): string {
  return ids.map((id) => `node ${id}`).join(", ");
}
