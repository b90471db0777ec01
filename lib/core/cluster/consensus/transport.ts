/**
 * The interfaces between the driver and the transport of Raft messages. The driver sends messages,
 * and the transport delivers them or reports losses. Raft tolerates lost, late and repeated
 * messages. The transport must not deliver damaged ones, nor messages of an earlier connection
 * after those of a later one.
 */
import type { ConveyorError } from "../../../base/errors.ts";
import type { Message } from "../raft/types.ts";
import type {
  NodeIdentity,
  SnapshotManifest,
  SnapshotReceiver,
} from "../store/store.ts";
import type { Timeline } from "./timeline.ts";

/**
 * Sends Raft messages to the other nodes. It never waits, and can lose messages, because Raft sends
 * them again.
 */
export interface RaftTransport extends AsyncDisposable {
  /**
   * Replaces the addresses of the other members: node id to "http://host:port" or "https://…".
   * Streams to other addresses are closed.
   */
  setPeers(peers: ReadonlyMap<number, string>): void;
  /**
   * Sends each message to its `to`. A MsgSnap is not permitted. Appends and their answers arrive in
   * order, but votes and heartbeats can overtake them. If a queue is full or a stream is broken,
   * messages are dropped and `unreachable` is called.
   */
  send(messages: readonly Message[]): void;
  /**
   * Sends a snapshot in the background. A broken transfer resumes after the last stored chunk, as
   * long as attempts make progress. Then `snapshotDone` is called once, unless `close` or a later
   * snapshot for the same peer ends the transfer.
   */
  sendSnapshot(
    message: Message,
    manifest: SnapshotManifest,
    chunks: (from: number) => AsyncIterable<Uint8Array>,
  ): void;
  /** Closes all streams. No events follow. Idempotent. */
  close(): Promise<void>;
}

/**
 * Events of the transport. They are never called inside a call of the driver, and they never throw.
 */
export interface TransportEvents {
  /**
   * Messages to the peer were lost. `broken` is true if there is no stream to it, and false if only
   * its queue was full.
   */
  unreachable(nodeId: number, broken: boolean): void;
  /** The peer has stored the whole snapshot, or the transport has stopped trying. */
  snapshotDone(nodeId: number, ok: boolean): void;
  /**
   * The peer refused this node, with the error of its `admit`. Examples are another cluster, a node
   * that is not a member, a reused id (AlreadyExists if the peer knows it with another store), a
   * later version, and a log that has lost entries (DataLoss). The transport keeps trying, because
   * the peer may not know a new member yet.
   */
  refused(nodeId: number, error: ConveyorError): void;
}

/** The Hello that opens a stream. It describes the sender. */
export interface Hello extends NodeIdentity {
  /** Protocol version of the frames. */
  readonly version: number;
  /** Number of times that the node has opened its store. */
  readonly incarnation: number;
  /** Id of the store. A node id can have had several stores. */
  readonly storeId: string;
  /** The highest level of commands that the node supports. */
  readonly level: number;
  /** Number of the stream in this incarnation. Each new stream has a higher one. */
  readonly stream: number;
  /**
   * End of the durable log, and its term, when the node opened a stream of messages; 0 in any other
   * Hello. If the peer leads in this term and has an ack for an entry behind `lastIndex`, the log
   * has lost entries.
   */
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly term: number;
  /** Address of the node at index `memberAt` of the log. Empty if it is not a member. */
  readonly address: string;
  /** Index up to which the node has applied the log and is a member. 0 if it is not a member. */
  readonly memberAt: number;
  /** A random number, which changes with each start. */
  readonly run: number;
  /** The terms of its committed entries. */
  readonly timeline: Timeline;
  /** The digest of the secret in router_secret.ts. An answer has it if its sender has no tokens. A caller gets it from `PeerGate.heed`. */
  readonly secretDigest?: string;
}

/** The part of a node that its gate needs. */
export type GatePort = Pick<RaftPeerPort, "nodeInfo" | "screen" | "admit">;

/** The part of a Hello that the node provides. The transport adds the rest. */
export type NodeInfo = Omit<Hello, "version" | "stream" | "secretDigest">;

/** The node, as the server side of the transport needs it. */
export interface RaftPeerPort {
  /** Describes this node at this moment. */
  nodeInfo(): NodeInfo;
  /** The part of `admit` that is safe for a sender that may be a copy. It throws for a node that is no member. */
  screen?(hello: Hello): void;
  /**
   * Throws a ConveyorError if the sender of this Hello is refused. The caller has already checked
   * the cluster, the version, the incarnation and the stream. `claims` is true for a stream of
   * messages, whose log position is then checked. Codes: NotFound if it is not a member,
   * FailedPrecondition for a reused id, DataLoss for a log that has lost entries.
   */
  admit(hello: Hello, claims: boolean): void;
  /**
   * Receives messages of an admitted peer. Returns false if the inbox is full and they are dropped.
   */
  receive(messages: readonly Message[]): boolean;
  /** Starts to receive a snapshot, or resumes an earlier transfer of it. */
  receiveSnapshot(manifest: SnapshotManifest): Promise<SnapshotReceiver>;
  /** Called when the snapshot of this message is stored. */
  snapshotReceived(message: Message, manifest: SnapshotManifest): void;
}
