/**
 * The transport between the nodes of a simulation. It keeps exactly the promises of
 * lib/core/cluster/consensus/transport.ts. Messages are lost, repeated and reordered, but those of an earlier stream are
 * dropped after a later one has begun. Each new stream asks the peer whether it admits the sender. A
 * snapshot is sent chunk by chunk, and continues where the peer stands.
 */
import { abortable } from "../../lib/base/abortable.ts";
import { asConveyorError } from "../../lib/base/errors.ts";
import type { LeaderPort } from "../../lib/core/cluster/consensus/metadata.ts";
import { protocolVersion } from "../../lib/core/cluster/consensus/peer_gate.ts";
import type {
  Hello,
  NodeInfo,
  RaftPeerPort,
  RaftTransport,
  TransportEvents,
} from "../../lib/core/cluster/consensus/transport.ts";
import type { Message } from "../../lib/core/cluster/raft/types.ts";
import type { SnapshotManifest } from "../../lib/core/cluster/store/store.ts";
import { messageTypes } from "../fixtures/consensus/raft_messages.ts";
import type { Network } from "./network.ts";
import type { Process } from "./process.ts";
import type { World } from "./world.ts";

/** A node, as others reach it. */
export interface Reachable {
  readonly process: Process;
  readonly peer: Omit<RaftPeerPort, "nodeInfo">;
  readonly propose: LeaderPort["propose"];
  /** The latest Hello of each node that has sent something. */
  readonly heard: Map<number, Hello>;
}

/** Finds the nodes. */
export interface Directory {
  /** The process that currently runs with this node id. */
  reach(node: number): Reachable | undefined;
  /** True if the cluster has removed the node. */
  isRemoved(node: number): boolean;
  /** True if the cluster no longer needs a removed node. */
  maySpare(node: number): boolean;
}

type Links = Pick<Network, "send" | "isCut" | "call">;

/** The delay until a node notices that one of its streams is broken. */
const noticeMs = 5;
const snapshotAttempts = 3;

export class SimTransport implements RaftTransport {
  readonly #world: World;
  readonly #network: Links;
  readonly #directory: Pick<Directory, "reach">;
  readonly #process: Process;
  readonly #events: TransportEvents;
  readonly #nodeInfo: () => NodeInfo;
  readonly #onSend: (messages: readonly Message[]) => void;
  readonly #streams = new Map<number, Hello>();
  #peers: ReadonlySet<number> = new Set();
  #streamNumber = 0;
  /** The latest snapshot to each peer. The outcome of earlier ones no longer matters. */
  readonly #sending = new Map<number, Message>();

  constructor(
    world: World,
    network: Links,
    directory: Pick<Directory, "reach">,
    process: Process,
    events: TransportEvents,
    nodeInfo: () => NodeInfo,
    onSend: (messages: readonly Message[]) => void,
  ) {
    this.#world = world;
    this.#network = network;
    this.#directory = directory;
    this.#process = process;
    this.#events = events;
    this.#nodeInfo = nodeInfo;
    this.#onSend = onSend;
  }

  setPeers(peers: ReadonlyMap<number, string>): void {
    this.#peers = new Set(peers.keys());
  }

  send(messages: readonly Message[]): void {
    this.#onSend(messages);
    for (const message of messages) {
      const { to } = message;
      if (!this.#peers.has(to)) continue;
      const hello = this.#streams.get(to) ?? this.#open(to);
      const sent = this.#network.send(
        this.#process.node,
        to,
        () => this.#arrive(message, hello),
      );
      if (!sent && this.#network.isCut(this.#process.node, to)) {
        this.#broken(to);
      }
    }
  }

  sendSnapshot(
    message: Message,
    manifest: SnapshotManifest,
    chunks: (from: number) => AsyncIterable<Uint8Array>,
  ): void {
    const { to } = message;
    this.#sending.set(to, message);
    this.#transfer(message, manifest, chunks).then((ok) => {
      if (this.#sending.get(to) !== message) return;
      this.#sending.delete(to);
      this.#events.snapshotDone(to, ok);
    });
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #open(to: number): Hello {
    const hello = {
      ...this.#nodeInfo(),
      version: protocolVersion,
      stream: ++this.#streamNumber,
    };
    this.#streams.set(to, hello);
    return hello;
  }

  /** The stream to a peer is broken. The next message opens another. */
  #broken(to: number): void {
    if (!this.#streams.delete(to)) return;
    this.#process.after(noticeMs, () => this.#events.unreachable(to, true));
  }

  #arrive(message: Message, hello: Hello): void {
    const target = this.#directory.reach(message.to);
    if (target === undefined) {
      this.#process.enter(() => this.#broken(message.to));
      return;
    }
    target.process.enter(() => {
      const before = target.heard.get(hello.nodeId);
      if (isLater(before, hello)) return;
      if (before !== hello) {
        try {
          target.peer.admit(hello, true);
        } catch (error) {
          this.#process.after(
            noticeMs,
            () => this.#events.refused(message.to, asConveyorError(error)),
          );
          return;
        }
        target.heard.set(hello.nodeId, hello);
      }
      this.#world.note(messageTypes.indexOf(message.type));
      this.#world.note(message.term);
      this.#world.note(message.index);
      this.#world.note(message.entries.length);
      target.peer.receive([message]);
    });
  }

  async #transfer(
    message: Message,
    manifest: SnapshotManifest,
    chunks: (from: number) => AsyncIterable<Uint8Array>,
  ): Promise<boolean> {
    const call = <T>(work: (peer: Reachable["peer"]) => Promise<T>) =>
      this.#call(message.to, ({ peer }) => work(peer));
    for (let attempt = 0; attempt < snapshotAttempts; attempt++) {
      try {
        let next = await call(async (peer) =>
          (await peer.receiveSnapshot(manifest)).chunks
        );
        for await (const data of chunks(next)) {
          const chunk = next++;
          await call(async (peer) => {
            const receiver = await peer.receiveSnapshot(manifest);
            // Only the answer to the chunk was lost.
            if (receiver.chunks > chunk) return;
            await receiver.write(chunk, data);
          });
        }
        await call(async (peer) => {
          await (await peer.receiveSnapshot(manifest)).finish();
          peer.snapshotReceived(message, manifest);
        });
        return true;
      } catch {
        if (this.#sending.get(message.to) !== message) return false;
      }
    }
    return false;
  }

  #call<T>(
    to: number,
    work: (target: Reachable) => Promise<T>,
  ): Promise<T> {
    return this.#network.call(
      this.#process,
      to,
      () => this.#directory.reach(to),
      work,
    );
  }
}

/** True if `before` belongs to a later run or stream than `hello`. */
function isLater(before: Hello | undefined, hello: Hello): boolean {
  if (before === undefined) return false;
  return before.incarnation > hello.incarnation ||
    before.incarnation === hello.incarnation && before.stream > hello.stream;
}

/** The way to the leader from another node. */
export function simLeader(
  network: Network,
  directory: Directory,
  process: Process,
): LeaderPort {
  return {
    propose: (leader, requestId, command, signal, levels) =>
      abortable(
        network.call(
          process,
          leader.id,
          () => directory.reach(leader.id),
          (target, signal) =>
            target.propose(leader, requestId, command, signal, levels),
        ),
        signal,
      ),
  };
}
