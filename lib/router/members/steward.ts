/**
 * The leader's work for a cluster that has founders. It takes routers in, moves votes, and removes
 * routers that stay away. It uses only the changes of members that every version applies.
 */
import type {
  GreetResponse,
  JoinRequest,
} from "../../../proto/messages/cluster.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { KeyedMutex } from "../../base/keyed_mutex.ts";
import { log } from "../../base/log.ts";
import type { Member } from "../../core/cluster/consensus/members.ts";
import { tooOld } from "../../core/cluster/consensus/command_level.ts";
import type { Metadata } from "../../core/cluster/consensus/metadata.ts";
import { notLeader } from "../../core/cluster/consensus/not_leader.ts";
import type { ConfChangeSingle } from "../../core/cluster/raft/types.ts";
import type {
  ClusterMetadata,
  LeavingPort,
} from "../handlers/cluster/cluster_handler.ts";
import { quorumRefusal } from "../handlers/cluster/quorum_refusal.ts";
import { promoteLagEntries, transferTimeoutMs } from "../limits.ts";
import { isSameAddress } from "../recovery/move_step.ts";
import type { Seat } from "./greeting.ts";
import {
  freeId,
  type MemberRules,
  nextChange,
  noteOn,
  type Standing,
} from "./next_change.ts";

export interface StewardParts {
  readonly seat: Seat;
  readonly removeAfterMs: number;
  readonly metadata: ClusterMetadata & Pick<Metadata<unknown>, "levels">;
  readonly letters: () => LeavingPort;
  /** What a router has that no other router has. */
  readonly keptBy: (nodeId: number) => string | undefined;
  /** Throws if the cluster can take no further member. */
  readonly requireRoom?: () => void;
}

export class Steward {
  readonly #parts: StewardParts;
  readonly #rules: MemberRules;
  /** One change of the members at a time, from the decision to its end. */
  readonly #changes = new KeyedMutex();
  /** Time is counted in looks, so a leader that was suspended blames nobody for it. */
  #awayMs: ReadonlyMap<number, number> = new Map();
  /** The start that each new member was taken in for. It may not have got the answer. */
  readonly #takenIn = new Map<string, { run: string; nodeId: number }>();

  constructor(parts: StewardParts) {
    this.#parts = parts;
    const { seat, removeAfterMs } = parts;
    this.#rules = { voters: seat.founders.length, removeAfterMs };
  }

  /** Counts `ms` for the members that do not answer. A router that does not lead forgets the times. */
  count(ms: number): void {
    const { id: own, peers } = this.#parts.metadata.status();
    this.#awayMs = new Map(
      peers.filter(({ id, recentActive }) => id !== own && !recentActive)
        .map(({ id }) => [id, (this.#awayMs.get(id) ?? 0) + ms]),
    );
  }

  /** What `nodes` says about the members that are away, by id. */
  notes(): ReadonlyMap<number, string> {
    const away = this.#standings().filter(({ awayMs }) => awayMs > 0);
    return new Map(away.map((each) => [each.id, noteOn(each, this.#rules)]));
  }

  /** Makes the changes that the members need. */
  async tend(signal: AbortSignal): Promise<void> {
    const next = () => nextChange(this.#standings(), this.#rules);
    const { metadata, letters } = this.#parts;
    while (metadata.role.role === "leader" && next() !== undefined) {
      await this.#asLeader(signal, async () => {
        const change = next();
        if (change === undefined) return;
        if (change.nodeId === metadata.status().id) return this.#handOver();
        await this.#change(change, "", signal);
        log.info(changeWords[change.type], { node: change.nodeId });
        if (change.type === "removeNode") await letters().removed();
      });
    }
  }

  /** Resolves with the node id of the router that asks. */
  async takeIn(request: JoinRequest, signal: AbortSignal): Promise<number> {
    const { metadata, seat } = this.#parts, { address, run } = request;
    let nodeId = Number(request.nodeId);
    if (nodeId === 0 && request.level < metadata.levels.levelNeeded) {
      throw refusal(address, tooOld);
    }
    // A request that was late, or one with a wrong address, must not push a member out.
    const there = await seat.port.greet(address, { member: seat.address })
      .catch((error: Error) => {
        throw refusal(address, `the leader cannot reach it: ${error.message}`);
      });
    if (there.run !== run) {
      throw refusal(address, "another router answers at this address");
    }
    if (there.nodeId !== request.nodeId) {
      throw refusal(address, `node ${there.nodeId} answers at this address`);
    }
    await this.#refuseCopy(nodeId, address, there);
    await this.#asLeader(signal, async () => {
      if (nodeId > 0) await this.#move(nodeId, address, signal);
      else nodeId = await this.#add(request, signal);
    });
    return nodeId;
  }

  /** Throws if the router at `address` has the disk of a member that has not moved there. */
  async #refuseCopy(
    nodeId: number,
    address: string,
    there: GreetResponse,
  ): Promise<void> {
    const { seat, metadata } = this.#parts;
    const home = this.#present.find(({ id }) => id === nodeId)?.address;
    if (!home || isSameAddress(home, address)) return;
    const atHome = await seat.port.greet(home, { member: seat.address })
      .catch(() => undefined);
    // Both addresses lead to one router.
    if (atHome?.run === there.run || seat.run === there.run) return;
    const stillRuns = atHome
      ? atHome.clusterId === there.clusterId && atHome.nodeId === there.nodeId
      : metadata.status().peers.some((it) =>
        it.id === nodeId && it.recentActive
      );
    if (stillRuns) {
      throw refusal(
        address,
        `it is a copy of node ${nodeId}, which runs at ${home}`,
      );
    }
  }

  /** An empty directory has forgotten the votes of the member at its address, so it gets a new id. */
  async #add(
    { address, run }: JoinRequest,
    signal: AbortSignal,
  ): Promise<number> {
    const { metadata, letters, seat } = this.#parts;
    this.#parts.requireRoom?.();
    const earlier = this.#takenIn.get(address);
    for (const { id } of this.#present.filter((m) => m.address === address)) {
      if (earlier?.run === run && earlier.nodeId === id) return id;
      await letters().vacate(id, true, signal);
      await this.#change({ type: "removeNode", nodeId: id }, "", signal);
      log.warn("Removed a node: another data directory has taken its address", {
        node: id,
        address,
      });
      await letters().removed();
    }
    const nodeId = freeId(metadata.members, seat.founders, address);
    await this.#change({ type: "addLearner", nodeId }, address, signal);
    this.#takenIn.set(address, { run, nodeId });
    log.info("A router has joined", { node: nodeId, address });
    return nodeId;
  }

  /** A member keeps its id and its vote if its directory is started at another address. */
  async #move(
    nodeId: number,
    address: string,
    signal: AbortSignal,
  ): Promise<void> {
    const member = this.#present.find(({ id }) => id === nodeId);
    if (member === undefined) {
      const text = `Cannot find node ${nodeId}: it was removed`;
      throw new ConveyorError(Code.NotFound, text);
    }
    if (member.address === address) return;
    const { voters } = this.#parts.metadata.status();
    const type = voters.includes(nodeId) ? "addNode" : "addLearner";
    await this.#change({ type, nodeId }, address, signal);
    log.info("A node has a new address", { node: nodeId, address });
  }

  /** Runs `work` alone, when this router leads and knows every earlier change. */
  #asLeader(signal: AbortSignal, work: () => Promise<void>): Promise<void> {
    const { metadata } = this.#parts;
    return this.#changes.run([""], async () => {
      await metadata.read({ signal });
      if (metadata.role.role !== "leader") throw notLeader(metadata.leader);
      await work();
    });
  }

  #change(
    change: ConfChangeSingle,
    address: string,
    signal: AbortSignal,
  ): Promise<void> {
    const { metadata } = this.#parts;
    const refused = quorumRefusal(metadata.status(), change);
    if (refused !== undefined) throw refused;
    return metadata.changeMembership([change], address, signal);
  }

  /** The next leader takes this router's vote. */
  async #handOver(): Promise<void> {
    const { metadata } = this.#parts, successor = metadata.successor();
    if (
      successor !== undefined &&
      await metadata.transferLeader(successor, transferTimeoutMs)
    ) return;
    throw new ConveyorError(Code.Aborted, "no other voter has taken the lead");
  }

  get #present(): Member[] {
    return this.#parts.metadata.members.filter(({ removed }) => !removed);
  }

  #standings(): Standing[] {
    const { metadata, seat, keptBy } = this.#parts;
    const { commit, voters, peers } = metadata.status();
    return this.#present.map(({ id, address }) => {
      const { match = 0, recentActive = false } =
        peers.find((peer) => peer.id === id) ?? {};
      const awayMs = recentActive ? 0 : this.#awayMs.get(id) ?? 0;
      return {
        id,
        isFounder: seat.founders.includes(address),
        votes: voters.includes(id),
        isCurrent: recentActive && match > 0 &&
          commit - match <= promoteLagEntries,
        awayMs,
        keeps: awayMs > 0 ? keptBy(id) : undefined,
      };
    });
  }
}

const changeWords: Readonly<Record<ConfChangeSingle["type"], string>> = {
  addNode: "A node has got a vote",
  addLearner: "A node has given up its vote",
  removeNode: "Removed a node that has stayed away",
  updateNode: "A node has changed",
};

function refusal(address: string, reason: string): ConveyorError {
  return new ConveyorError(
    Code.Aborted,
    `Cannot add the router at ${address}: ${reason}`,
  );
}
