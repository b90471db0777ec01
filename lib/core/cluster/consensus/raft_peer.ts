/**
 * Serves the connections of the other nodes. It decides who is admitted, and passes their messages
 * on. A node that returns with an older copy of its store catches up. A node with a new store is
 * refused permanently.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { historyKey } from "../../../base/metadata_keys.ts";
import { pause } from "../../../base/pause.ts";
import { membersOf } from "../raft/membership.ts";
import { draft } from "../raft/message.ts";
import type { Message } from "../raft/types.ts";
import { encodeManifest } from "../store/manifest.ts";
import { StorageError } from "../store/storage_error.ts";
import type {
  RaftStore,
  SnapshotManifest,
  SnapshotReceiver,
} from "../store/store.ts";
import { tooOld } from "./command_level.ts";
import type { Driver } from "./driver.ts";
import { HistoryGuard, type HistoryGuardParts } from "./history_guard.ts";
import { removed } from "./refusal.ts";
import type { Replicated } from "./replicated.ts";
import type { Hello, NodeInfo, RaftPeerPort } from "./transport.ts";

/** Time between checks whether the snapshot of a recovery is installed. */
const recoveryPollMs = 10;

export interface RaftPeerParts<Event> extends HistoryGuardParts {
  readonly store: RaftStore;
  readonly driver: Driver<Event>;
  readonly replicated: Replicated<Event>;
  readonly run: number;
}

/** One node, as its peers see it. */
export class RaftPeer<Event> implements RaftPeerPort {
  readonly #store: RaftStore;
  readonly #driver: Driver<Event>;
  readonly #replicated: Replicated<Event>;
  readonly #run: number;
  readonly history: HistoryGuard;

  constructor(parts: RaftPeerParts<Event>) {
    this.#store = parts.store;
    this.#driver = parts.driver;
    this.#replicated = parts.replicated;
    this.#run = parts.run;
    this.history = new HistoryGuard(parts);
  }

  nodeInfo(): NodeInfo {
    const { identity, incarnation, storeId, view } = this.#store;
    const lastIndex = view.lastIndex();
    return {
      ...identity,
      incarnation,
      storeId,
      run: this.#run,
      timeline: this.history.timeline,
      level: this.#replicated.levelKnown,
      lastIndex,
      lastTerm: view.term(lastIndex),
      term: view.initialState().hardState.term,
      ...this.#membership(identity.nodeId),
    };
  }

  screen(hello: Hello): void {
    const { nodeId, address, memberAt } = hello;
    const differs = this.history.differsFrom(hello);
    // A history without a leader may lose, so its members are no reason to stop the other node.
    if (differs && this.#driver.role.lead === 0) return;
    const { members } = this.#replicated;
    const member = members.get(nodeId);
    const status = this.#driver.status();
    // During a joint membership, the vote of a removed node is still needed.
    if (member?.removed && !membersOf(status).includes(nodeId)) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot talk to node ${nodeId}: it was removed; wipe its data directory and let it join under a new id`,
      );
    }
    // The node may have become a member by a change that this node has not applied yet.
    const isNewer = !differs && address !== "" &&
      memberAt > this.#driver.applied;
    // A node that does not know the members yet admits every node.
    if (member === undefined && members.list().length > 0 && !isNewer) {
      // A node that has joined in a lost history gets no heartbeat from which it could learn that.
      const hasLost = differs && status.role === "leader";
      throw new ConveyorError(
        Code.NotFound,
        `Cannot talk to node ${nodeId}: it is not a member of the cluster`,
        { metadata: hasLost ? { [historyKey]: ["lost"] } : {} },
      );
    }
    this.#checkLevel(hello);
    if (isNewer) this.#driver.learnPeer(nodeId, address, memberAt);
  }

  admit(hello: Hello, claims: boolean): void {
    this.screen(hello);
    if (claims) this.#checkLog(hello);
    this.#driver.requests.levels.learn(hello.nodeId, hello.level);
    this.#driver.termSteps.peerConnected();
    this.history.meet(hello);
  }

  receive(messages: readonly Message[]): boolean {
    return this.#driver.receive(this.history.filter(messages));
  }

  async receiveSnapshot(manifest: SnapshotManifest): Promise<SnapshotReceiver> {
    const receiver = await this.#stored(this.#store.receiveSnapshot(manifest));
    return {
      get chunks() {
        return receiver.chunks;
      },
      write: (chunk, data) => this.#stored(receiver.write(chunk, data)),
      finish: () => this.#stored(receiver.finish()),
    };
  }

  snapshotReceived(message: Message): void {
    this.receive([message]);
  }

  /**
   * Installs the staged snapshot of a recovery, which contains the log up to `lastIndex`. Resolves
   * with false if the node has heard of a leader since, or stops.
   */
  async recover(
    manifest: SnapshotManifest,
    lastIndex: number,
  ): Promise<boolean> {
    const driver = this.#driver, { view, identity } = this.#store;
    const { index, term, confState } = manifest;
    let isLate = false;
    driver.withCore((node) => {
      isLate = node.status().lead !== 0 || view.lastIndex() !== lastIndex;
      if (isLate) return;
      // The core takes a snapshot only from a leader, so one is made up, and forgotten at once.
      node.step({
        ...draft("MsgSnap", Number.MAX_SAFE_INTEGER, identity.nodeId, term),
        snapshot: { index, term, confState, data: encodeManifest(manifest) },
      });
      node.forgetLeader();
    });
    while (driver.applied < index) {
      if (isLate || driver.stopped) return false;
      await pause(recoveryPollMs);
    }
    driver.withCore((node) => node.campaign());
    return true;
  }

  /** Stops the node as a removed one, because a recovered cluster has replaced its own. */
  shutOut(): void {
    this.#driver.fail(removed(this.#store.identity.nodeId));
  }

  /**
   * Stops the node if its disk fails. A joining node writes nothing else, so it would otherwise
   * keep running.
   */
  async #stored<T>(work: Promise<T>): Promise<T> {
    try {
      return await work;
    } catch (error) {
      if (error instanceof StorageError) this.#driver.fail(error);
      throw error;
    }
  }

  /**
   * FailedPrecondition stops the peer. A node without a leader may be the only updated one, and
   * must not stop the routers that still serve. Unimplemented only keeps them out.
   */
  #checkLevel({ nodeId, level }: Hello): void {
    if (level >= this.#replicated.levelNeeded) return;
    const hasLeader = this.#driver.role.lead !== 0;
    throw new ConveyorError(
      hasLeader ? Code.FailedPrecondition : Code.Unimplemented,
      `Cannot talk to node ${nodeId}: ${tooOld}`,
    );
  }

  /** Compares the end of a peer's log with what it has acknowledged to this leader. */
  #checkLog(hello: Hello): void {
    const { nodeId, lastIndex, lastTerm, term, incarnation } = hello;
    const status = this.#driver.status();
    const known = status.peers.find(({ id }) => id === nodeId)?.match ?? 0;
    // A store at its first opening is no copy.
    if (incarnation > 1) {
      if (known > lastIndex || known > 0 && lastTerm !== status.term) {
        this.#driver.withCore((node) => node.reportOlderLog(nodeId));
      }
      return;
    }
    // All acknowledged entries of this term are on disk. The log can only be shorter in a later
    // term.
    if (term <= status.term && known > lastIndex) {
      throw new ConveyorError(
        Code.DataLoss,
        `Cannot talk to node ${nodeId}: its durable log ends at ${lastIndex}, but it has acknowledged ${known}; wipe its data directory and let it join under a new id`,
      );
    }
  }

  #membership(own: number): Pick<Hello, "address" | "memberAt"> {
    const member = this.#replicated.members.get(own);
    return member === undefined || member.removed
      ? { address: "", memberAt: 0 }
      : { address: member.address, memberAt: this.#driver.applied };
  }
}
