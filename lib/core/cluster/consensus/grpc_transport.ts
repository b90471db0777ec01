/**
 * The RaftTransport over gRPC. Each peer gets one stream of messages, and a second connection while
 * a snapshot is sent. Peers open their own streams to this node, which
 * lib/router/handlers/cluster/raft_handler.ts serves.
 */
import type { Dial } from "../../net/rpc/dial.ts";
import { invariant } from "../../../base/invariant.ts";
import { integerOption, timeOption } from "../../../base/options.ts";
import type { Timers } from "../../../base/scheduler.ts";
import type { Message } from "../raft/types.ts";
import type { SnapshotManifest } from "../store/store.ts";
import type { PeerGate } from "./peer_gate.ts";
import { PeerLink } from "./peer_link.ts";
import type { PeerAddress } from "./peer_stream.ts";
import { optionsFor } from "../../net/options_for.ts";
import { SnapshotSender } from "./snapshot_sender.ts";
import type { RaftTransport, TransportEvents } from "./transport.ts";

/** Time for a peer to answer a ping. Then it counts as dead, and its stream is closed. */
const peerDeadMs = 1_000;
/** Bytes of snapshots sent to one peer per second, so that appends are not delayed. */
const snapshotBytesPerSecondMax = 64 * 1024 * 1024;

/** Options of the connections to the other nodes. */
export interface GrpcTransportOptions extends Dial {
  /** Silence after which a peer counts as dead, in ms: the election timeout. @default 1000 */
  readonly peerDeadMs?: number;
  /** Largest number of bytes per second when a snapshot is sent. @default 67108864 (64 MiB) */
  readonly snapshotBytesPerSecond?: number;
  /** Called when there are other nodes. They must be able to reach this one. */
  readonly onPeers?: () => void;
  /** Replaces the scheme of each address, because TLS may have been turned on or off since it was stored. */
  readonly scheme?: string | undefined;
  /** Timers that limit the wait for a peer's first answer. @default those of the event loop */
  readonly dialTimers?: Timers;
}

/** The gRPC transport of one node. */
export class GrpcTransport implements RaftTransport {
  readonly #gate: PeerGate;
  readonly #events: TransportEvents;
  readonly #connect: PeerAddress["connect"];
  readonly #bytesPerSecond: number;
  readonly #onPeers: (() => void) | undefined;
  readonly #scheme: string | undefined;
  readonly #dialTimers: Timers | undefined;
  readonly #links = new Map<number, PeerLink>();
  readonly #senders = new Map<number, SnapshotSender>();
  /** Streams and transfers that have not ended yet, including those of removed peers. */
  readonly #running = new Set<Promise<void>>();
  #closed = false;

  constructor(
    gate: PeerGate,
    events: TransportEvents,
    options: GrpcTransportOptions = {},
  ) {
    this.#gate = gate;
    this.#events = events;
    const deadMs = timeOption("peerDeadMs", options.peerDeadMs, peerDeadMs, 30);
    this.#bytesPerSecond = integerOption(
      "snapshotBytesPerSecond",
      options.snapshotBytesPerSecond,
      snapshotBytesPerSecondMax,
      1,
    );
    this.#onPeers = options.onPeers;
    this.#scheme = options.scheme;
    this.#dialTimers = options.dialTimers;
    this.#connect = {
      ...options.tls ? { tls: options.tls } : {},
      ...options.bearerToken ? { bearerToken: options.bearerToken } : {},
      keepaliveTimeMs: deadMs / 3,
      keepaliveTimeoutMs: deadMs * 2 / 3,
      // A channel makes one attempt. `PeerLink` makes the pauses between attempts.
      reconnectBackoffMs: 1,
    };
    gate.onAdmitted = (nodeId) => this.#links.get(nodeId)?.connected();
    gate.isConnected = (nodeId) => this.channelTo(nodeId) !== undefined;
  }

  setPeers(stored: ReadonlyMap<number, string>): void {
    if (this.#closed) return;
    const peers = new Map(
      Array.from(stored, ([peer, url]) => [
        peer,
        url.replace(/^https?/, this.#scheme ?? "$&"),
      ]),
    );
    this.#gate.runs.setDialled(peers.keys());
    if (peers.size > 0) this.#onPeers?.();
    for (const [peer, link] of this.#links) {
      if (peers.get(peer) === link.url) continue;
      this.#links.delete(peer);
      this.#track(link.close());
      this.#senders.get(peer)?.stop();
      // Ends the streams of a removed peer. When it connects again, it gets the reason.
      if (!peers.has(peer)) this.#gate.expel(peer);
    }
    for (const [peer, url] of peers) {
      if (this.#links.has(peer)) continue;
      this.#links.set(
        peer,
        new PeerLink(
          this.#addressOf(peer, url),
          this.#events,
          this.#dialTimers,
        ),
      );
    }
  }

  /** The open connection to a peer, which other calls may use too. */
  channelTo(peer: number): PeerLink["channel"] {
    return this.#links.get(peer)?.channel;
  }

  send(messages: readonly Message[]): void {
    for (const message of messages) {
      invariant(
        message.type !== "MsgSnap",
        "send() got a snapshot; use sendSnapshot()",
      );
      this.#links.get(message.to)?.send(message);
    }
  }

  sendSnapshot(
    message: Message,
    manifest: SnapshotManifest,
    chunks: (from: number) => AsyncIterable<Uint8Array>,
  ): void {
    if (this.#closed) return;
    const peer = message.to;
    const link = this.#links.get(peer);
    if (!link) {
      queueMicrotask(() => this.#events.snapshotDone(peer, false));
      return;
    }
    this.#senders.get(peer)?.stop();
    const sender = new SnapshotSender(
      this.#addressOf(peer, link.url),
      { message, manifest, chunks },
      this.#bytesPerSecond,
    );
    this.#senders.set(peer, sender);
    this.#track(this.#runSender(peer, sender));
  }

  async close(): Promise<void> {
    this.#closed = true;
    for (const link of this.#links.values()) this.#track(link.close());
    for (const sender of this.#senders.values()) sender.stop();
    this.#links.clear();
    await Promise.all(this.#running);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #runSender(peer: number, sender: SnapshotSender): Promise<void> {
    const ok = await sender.run();
    if (this.#senders.get(peer) !== sender) return;
    this.#senders.delete(peer);
    if (!this.#closed) this.#events.snapshotDone(peer, ok);
  }

  #addressOf(peer: number, url: string): PeerAddress {
    const connect = optionsFor(url, this.#connect);
    return { peer, url, connect, gate: this.#gate };
  }

  #track(work: Promise<void>): void {
    const running = work.finally(() => this.#running.delete(running));
    this.#running.add(running);
  }
}
