/**
 * Decides which peers this node talks to. Both ends of every stream are checked here, so a node
 * with a wiped disk neither sends nor receives messages. When a new stream begins, messages of
 * earlier streams are dropped.
 */
import {
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../../base/errors.ts";
import { historyKey } from "../../../base/metadata_keys.ts";
import { knownPeersMax } from "../limits.ts";
import { foundingId, replaces } from "./lineage.ts";
import { PeerRuns } from "./peer_runs.ts";
import type { GatePort, Hello, NodeInfo } from "./transport.ts";

/** The protocol version of this node. Later versions are refused. */
export const protocolVersion = 1;

/**
 * Only a stream of messages contains the end of its sender's log, because acks follow on the same
 * stream. On another stream, an ack could arrive first. The log would then seem to have lost
 * entries.
 */
const noClaim = { lastIndex: 0, lastTerm: 0, term: 0 } as const;

/** A kind of stream. A node opens at most one of each. */
export type Lane = typeof lanes[number];

const lanes = ["messages", "snapshot"] as const;

/** An admitted stream. */
export interface Admission {
  /** True if a later stream has replaced this one, or the gate was closed. */
  readonly isEnded: boolean;
  /** Rejects with the reason when the stream must end. */
  readonly ended: Promise<never>;
  /** Must be called when the stream is over. */
  release(): void;
}

/**
 * Ids of the stores with which peers first connected, by node id. `set` is durable when it returns.
 */
export interface KnownStores {
  get(nodeId: number): string | undefined;
  set(nodeId: number, storeId: string): void;
}

/** The latest run and streams of a peer. */
interface Latest {
  readonly run: number;
  readonly streams: Record<Lane, number>;
}

/** The gate of one node. */
export class PeerGate {
  readonly runs: PeerRuns = new PeerRuns();
  readonly #port: GatePort;
  readonly #stores: KnownStores;
  readonly #secretDigest: string | undefined;
  readonly #latest = new Map<number, Latest>();
  readonly #admissions = new Map<string, StreamAdmission>();
  /** Called when a peer opens a stream. The peer is then running and can be dialled. */
  onAdmitted: ((nodeId: number) => void) | undefined;
  /** Called when a recovered cluster has replaced that of this node, which must stop. */
  onReplaced: (() => void) | undefined;
  /** Called at each refusal that shows another history. `nodeId` is set if its id is one of this cluster. */
  onOtherHistory: ((what: string, nodeId?: number) => void) | undefined;
  /** True while the peer has a stream of this node open at its address. */
  isConnected: (nodeId: number) => boolean = () => false;
  /** Set if only the router's owner may use it, and no token says who calls. */
  owned: { readonly hasLeader: () => boolean } | undefined;
  #streams = 0;
  #closed = false;

  /** `stores` are kept on disk if the node is. The answers of this node carry `secretDigest`. */
  constructor(
    port: GatePort,
    stores: KnownStores = new Map(),
    secretDigest?: string,
  ) {
    this.#secretDigest = secretDigest;
    this.#port = port;
    this.#stores = stores;
  }

  /** The store id of a node, including this one. Empty for a node that never connected. */
  storeOf(nodeId: number): string {
    const own = this.#port.nodeInfo();
    if (nodeId === own.nodeId) return own.storeId;
    return this.#stores.get(nodeId) ?? "";
  }

  /** The Hello with which this node opens a stream. */
  hello(lane: Lane): Hello {
    const stream = ++this.#streams;
    const nodeInfo = this.#port.nodeInfo();
    return {
      ...(lane === "messages" ? nodeInfo : { ...nodeInfo, ...noClaim }),
      version: protocolVersion,
      stream,
    };
  }

  /** The Hello with which this node answers a stream. */
  answer(): Hello {
    const nodeInfo = this.#port.nodeInfo();
    return {
      ...nodeInfo,
      ...noClaim,
      version: protocolVersion,
      stream: 0,
      ...this.#secretDigest && { secretDigest: this.#secretDigest },
    };
  }

  /** Checks the peer that has answered a stream of this node. Throws if it is refused. */
  admitAnswer(hello: Hello, expected: number): void {
    this.#check(hello);
    if (hello.nodeId !== expected) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot talk to node ${expected}: node ${hello.nodeId} answers at its address`,
      );
    }
    this.#port.admit(hello, false);
    this.#remember(hello);
    this.runs.answered(hello);
  }

  /** Takes the error with which the router at `url` has ended a stream of this node. */
  refusedBy(url: string, { code, metadata }: ConveyorError): void {
    const history = metadata[historyKey]?.[0];
    if (history === "replaced") this.onReplaced?.();
    else if (code === Code.AlreadyExists) {
      this.onOtherHistory?.(
        `${url} knows this node with another data directory`,
      );
    } else if (history === "other") {
      this.onOtherHistory?.(`${url} belongs to another cluster`);
    }
  }

  /**
   * The Hello of a caller, as far as it counts. Any user of the machine can copy the Hello of a member, but not its
   * secret. `secretDigest` is that of the caller's bearer token.
   */
  heed(hello: Hello, secretDigest: string): Hello {
    if (!this.owned) return hello;
    return { ...hello, secretDigest, ...this.#needsNoNews && { memberAt: 0 } };
  }

  /**
   * Like `admit`, but returns undefined if the sender has not answered at its address yet. The caller
   * then answers the Hello, because the sender may wait in the same way, and calls `admitLater`.
   */
  admitIfBelieved(
    hello: Hello,
    lane: Lane,
    calledAt = "",
  ): Admission | undefined {
    if (this.runs.isBelieved(hello)) return this.admit(hello, lane, calledAt);
    this.#check(hello, calledAt);
    this.#port.screen?.(hello);
    this.onAdmitted?.(hello.nodeId);
    return undefined;
  }

  /** Admits a stream when its sender has answered at its address. A copy never does. */
  async admitLater(
    hello: Hello,
    lane: Lane,
    signal: AbortSignal,
  ): Promise<Admission> {
    await this.runs.untilBelieved(hello, signal);
    return this.admit(hello, lane);
  }

  /**
   * Admits a stream, and ends the earlier one of the same node and lane. Throws if it is refused.
   * `calledAt` is the `host:port` that the peer has dialled.
   */
  admit(hello: Hello, lane: Lane, calledAt = ""): Admission {
    this.#check(hello, calledAt);
    const { nodeId, stream } = hello;
    const latest = this.#latest.get(nodeId);
    if (
      hello.run === latest?.run && stream <= latest.streams[lane]
    ) {
      throw new ConveyorError(
        Code.Aborted,
        `Cannot admit stream ${stream} of node ${nodeId}: stream ${
          latest.streams[lane]
        } was already admitted`,
      );
    }
    this.#port.admit(hello, lane === "messages");
    this.#remember(hello).streams[lane] = stream;
    const key = `${nodeId} ${lane}`;
    this.#admissions.get(key)?.end(
      `stream ${stream} of node ${nodeId} replaces it`,
    );
    const admission = new StreamAdmission(() => {
      if (this.#admissions.get(key) === admission) this.#admissions.delete(key);
    });
    this.#admissions.set(key, admission);
    this.onAdmitted?.(nodeId);
    return admission;
  }

  /** Ends the streams of a node. If it connects again, `admit` decides. */
  expel(nodeId: number, why = "is no longer a peer"): void {
    for (const lane of lanes) {
      this.#admissions.get(`${nodeId} ${lane}`)?.end(
        `node ${nodeId} ${why}`,
      );
    }
  }

  /** Ends every admitted stream and refuses new ones. Idempotent. */
  close(): void {
    this.#closed = true;
    this.runs.setDialled([]);
    for (const admission of this.#admissions.values()) {
      admission.end("this node is stopping");
    }
    this.#admissions.clear();
  }

  /**
   * No secret proves the news of a new member, a new address or a recovery. While all members answer, none has been
   * recovered, and the leader's log brings the other news.
   */
  get #needsNoNews(): boolean {
    return !!this.owned?.hasLeader() &&
      this.runs.dialled.every(this.isConnected);
  }

  #check(hello: Hello, calledAt = ""): void {
    const { version, clusterId, nodeId, storeId } = hello;
    const own = this.#port.nodeInfo();
    const refused = (code: Code, reason: string): ConveyorError =>
      new ConveyorError(code, `Cannot admit node ${nodeId}: ${reason}`);
    if (this.#closed) throw refused(Code.Unavailable, "this node is stopping");
    if (version === 0 || nodeId === 0) {
      throw invalidArgument(
        version === 0 ? "hello.version" : "hello.node_id",
        "must be set",
        0,
      );
    }
    if (version > protocolVersion) {
      throw refused(
        Code.Unimplemented,
        `it uses version ${version} of the protocol, and this node supports versions up to ${protocolVersion}`,
      );
    }
    if (clusterId !== own.clusterId) throw this.#stranger(hello, own, calledAt);
    if (nodeId === own.nodeId) {
      throw refused(Code.InvalidArgument, "this node has the same id");
    }
    const store = this.#stores.get(nodeId) ?? storeId;
    if (storeId !== store) {
      this.onOtherHistory?.(
        `node ${nodeId} has another data directory than before`,
        nodeId,
      );
      throw refused(
        Code.AlreadyExists,
        "it connects with another store than before: its disk was wiped, or two nodes have its id. " +
          "Let the node with the wiped disk join under a new id. If the majority admits it, " +
          `node ${own.nodeId} first met a wrong node with this id: stop that one permanently, stop node ${own.nodeId}, ` +
          `remove the line of node ${nodeId} from the file "met" in its data directory, and start it again`,
      );
    }
  }

  /** The refusal for a node of another cluster. */
  #stranger(hello: Hello, own: NodeInfo, calledAt: string): ConveyorError {
    const { clusterId, nodeId, address } = hello;
    const refused = (code: Code, reason: string, history?: string) =>
      new ConveyorError(code, `Cannot admit node ${nodeId}: ${reason}`, {
        metadata: history ? { [historyKey]: [history] } : {},
      });
    if (replaces(own.clusterId, clusterId)) {
      return refused(
        Code.FailedPrecondition,
        "it was removed by a recovery; wipe its data directory and let it join under a new id",
        "replaced",
      );
    }
    // The recovery of a copy may be a drill, so it only raises the alert.
    if (
      replaces(clusterId, own.clusterId) && !this.#originalRuns(hello, own) &&
      !this.#needsNoNews
    ) {
      this.onReplaced?.();
      return refused(Code.Unavailable, "this node is stopping");
    }
    // An outdated answer of DNS leads a stranger here too, but under a name that is not this node's.
    const isMeant = address !== "" && own.address.endsWith(`//${calledAt}`) ||
      foundingId(clusterId) === foundingId(own.clusterId);
    const other = `cluster ${quote(clusterId)}`;
    if (isMeant) {
      this.onOtherHistory?.(`node ${nodeId} of ${other} dials this one`);
    }
    return refused(
      Code.PermissionDenied,
      `it belongs to ${other}, this node to ${quote(own.clusterId)}`,
      isMeant ? "other" : undefined,
    );
  }

  /** True if another run has the sender's store, and is this node or answers it. */
  #originalRuns(hello: Hello, own: NodeInfo): boolean {
    const { nodeId, storeId } = hello;
    if (storeId !== this.storeOf(nodeId)) return false;
    return nodeId === own.nodeId ||
      this.isConnected(nodeId) && !this.runs.isBelieved(hello);
  }

  #remember(hello: Hello): Latest {
    const { nodeId, storeId, run } = hello;
    if (this.#stores.get(nodeId) === undefined) {
      this.#stores.set(nodeId, storeId);
    }
    let latest = this.#latest.get(nodeId);
    if (latest?.run !== run) {
      this.expel(nodeId, "has started again");
      latest = { run, streams: { messages: 0, snapshot: 0 } };
    }
    // The peer that connected last is forgotten last.
    this.#latest.delete(nodeId);
    this.#latest.set(nodeId, latest);
    if (this.#latest.size > knownPeersMax) {
      this.#latest.delete(this.#latest.keys().next().value!);
    }
    return latest;
  }
}

class StreamAdmission implements Admission {
  readonly #ended = Promise.withResolvers<never>();
  readonly #onLeave: () => void;
  #isEnded = false;

  constructor(onLeave: () => void) {
    this.#onLeave = onLeave;
    // Without this, a rejection after `release` would be unhandled.
    this.#ended.promise.catch(() => {});
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  get ended(): Promise<never> {
    return this.#ended.promise;
  }

  end(reason: string): void {
    this.#isEnded = true;
    this.#ended.reject(
      new ConveyorError(
        Code.Aborted,
        `Cannot continue this stream: ${reason}`,
      ),
    );
  }

  release(): void {
    this.#onLeave();
  }
}
