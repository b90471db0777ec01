/**
 * Receives Raft messages and snapshots from other nodes. Each frame is fully checked before the
 * node sees it. An invalid frame ends its stream, changes nothing, and is logged once for each peer
 * and reason.
 */
import type {
  Admission,
  PeerGate,
} from "../../../core/cluster/consensus/peer_gate.ts";
import {
  helloFrame,
  readFrame,
} from "../../../core/cluster/consensus/raft_frame.ts";
import { readSnapshotFrame } from "../../../core/cluster/consensus/snapshot_frame.ts";
import type {
  Hello,
  RaftPeerPort,
} from "../../../core/cluster/consensus/transport.ts";
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import { isForwarded } from "../../../core/cluster/raft/message.ts";
import type { Message } from "../../../core/cluster/raft/types.ts";
import { bearerOf } from "../../../core/net/access/access.ts";
import { digestOf } from "../../../core/net/access/owner_file.ts";
import type { CallContext, Handlers } from "../../../core/net/rpc/handler.ts";
import type {
  RaftFrame,
  RaftTransportMethods,
  SnapshotFrame,
  SnapshotReceipt,
} from "../../../../proto/messages/cluster.ts";
import { RefusalLog } from "./refusal_log.ts";
import { SnapshotIntake } from "./snapshot_intake.ts";

/** Serves `conveyor.cluster.RaftTransport`. */
export class RaftHandler implements Handlers<RaftTransportMethods> {
  readonly #port: RaftPeerPort;
  readonly #gate: PeerGate;
  readonly #intake: SnapshotIntake;
  readonly #refusals = new RefusalLog();

  constructor(port: RaftPeerPort, gate: PeerGate) {
    this.#port = port;
    this.#gate = gate;
    this.#intake = new SnapshotIntake(port);
  }

  async *exchange(
    frames: AsyncIterable<RaftFrame>,
    context: CallContext,
  ): AsyncGenerator<RaftFrame, void, void> {
    const reading = frames[Symbol.asyncIterator]();
    let from = hostOf(context);
    let admission: Admission | undefined;
    try {
      const { hello: sent, messages } = readFrame(await first(reading));
      if (!sent || messages.length > 0) throw notAHello("messages");
      const hello = this.#heed(sent, context);
      from = nameOf(hello);
      admission = this.#gate.admitIfBelieved(hello, "messages", context.host);
      this.#refusals.forget(from);
      const answer = this.#gate.answer();
      yield helloFrame(answer);
      admission ??= await this.#gate.admitLater(
        hello,
        "messages",
        context.signal,
      );
      // The stream ends when a later one of the same node replaces it, even without a message.
      await Promise.race([
        admission.ended,
        this.#receive(reading, admission, hello.nodeId, answer.nodeId),
      ]);
    } catch (error) {
      throw this.#refusals.note(from, error);
    } finally {
      admission?.release();
    }
  }

  async *sendSnapshot(
    frames: AsyncIterable<SnapshotFrame>,
    context: CallContext,
  ): AsyncGenerator<SnapshotReceipt, void, void> {
    const reading = frames[Symbol.asyncIterator]();
    let from = hostOf(context);
    let admission: Admission | undefined;
    try {
      const header = readSnapshotFrame(await first(reading));
      if (header.kind !== "header") throw notAHello("a chunk");
      const { message } = header, hello = this.#heed(header.hello, context);
      from = nameOf(hello);
      admission = this.#gate.admitIfBelieved(hello, "snapshot") ??
        await this.#gate.admitLater(hello, "snapshot", context.signal);
      checkParties(message, hello.nodeId, this.#gate.answer().nodeId);
      yield* this.#intake.receive(message, reading, admission);
    } catch (error) {
      throw this.#refusals.note(from, error);
    } finally {
      admission?.release();
    }
  }

  /** Ends the streams of all peers and refuses new ones, so that the server can close. */
  close(): void {
    this.#gate.close();
  }

  #heed(hello: Hello, { metadata }: CallContext): Hello {
    return this.#gate.heed(hello, digestOf(bearerOf(metadata)));
  }

  async #receive(
    reading: AsyncIterator<RaftFrame>,
    admission: Admission,
    peer: number,
    own: number,
  ): Promise<void> {
    for (;;) {
      const { value: frame, done } = await reading.next();
      if (done || admission.isEnded) return;
      const { hello, messages } = readFrame(frame);
      if (hello) {
        throw invalidArgument("frame.hello", "must come only once", hello);
      }
      for (const message of messages) {
        checkParties(message, peer, own);
        if (message.type === "MsgSnap") {
          throw invalidArgument(
            "message.type",
            "must be sent by SendSnapshot",
            message.type,
          );
        }
      }
      if (messages.length > 0) this.#port.receive(messages);
    }
  }
}

async function first<T>(reading: AsyncIterator<T>): Promise<T> {
  const { value, done } = await reading.next();
  if (!done) return value;
  throw new ConveyorError(
    Code.Canceled,
    "Cannot take the stream: it ended before its first frame",
  );
}

function notAHello(found: string): ConveyorError {
  return invalidArgument("frame", "must begin with the sender", found);
}

function checkParties(
  { type, from, to }: Message,
  peer: number,
  own: number,
): void {
  if (to !== own) throw invalidArgument("message.to", `must be ${own}`, to);
  if (from !== peer && !isForwarded(type)) {
    throw invalidArgument("message.from", `must be ${peer}`, from);
  }
}

function nameOf({ nodeId }: Hello): string {
  return `node ${nodeId}`;
}

/** The address of the caller without its port, which changes with each connection. */
function hostOf({ peer }: CallContext): string {
  return peer.replace(/:\d+$/, "");
}
