/**
 * One stream of Raft messages to a peer. It first sends only a Hello. Messages follow when the peer
 * has answered with its own Hello and the gate has admitted it.
 */
import type { RaftFrame } from "../../../../proto/messages/cluster.ts";
import { raftService } from "../../../../proto/services.ts";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import type { Channel } from "../../net/channel.ts";
import { openChannel } from "../../net/late_channel.ts";
import type { ConnectOptions } from "../../net/channel_options.ts";
import type { PeerGate } from "./peer_gate.ts";
import { helloFrame, messagesFrame, readFrame } from "./raft_frame.ts";
import type { SendQueue } from "./send_queue.ts";

const { exchange } = raftService.methods;

/** The address of a peer, and how to connect to it. */
export interface PeerAddress {
  readonly peer: number;
  readonly url: string;
  readonly connect: ConnectOptions;
  readonly gate: PeerGate;
}

/** One stream. `run` is called once. */
export class PeerStream {
  readonly #address: PeerAddress;
  readonly #queue: SendQueue;
  readonly #ended = new AbortController();
  #wake: (() => void) | undefined;
  #up = false;
  #channel: Channel | undefined;

  constructor(address: PeerAddress, queue: SendQueue) {
    this.#address = address;
    this.#queue = queue;
  }

  /** True if the peer has answered, even if the stream has ended since. */
  get up(): boolean {
    return this.#up;
  }

  /** The connection, from the peer's answer to the end of the stream. */
  get channel(): Channel | undefined {
    return this.#up && !this.#ended.signal.aborted ? this.#channel : undefined;
  }

  /** Called when the queue has messages. */
  wake(): void {
    this.#wake?.();
  }

  /** Ends the stream with a reason. */
  end(reason: string): void {
    this.#ended.abort(new Error(reason));
    this.#wake?.();
  }

  /**
   * Runs the stream. Resolves with the reason when it is over. `onUp` is called when the peer has
   * answered.
   */
  async run(onUp: () => void): Promise<ConveyorError> {
    const admitted = Promise.withResolvers<boolean>();
    const { url, connect } = this.#address;
    const { signal } = this.#ended;
    try {
      this.#channel = await openChannel(url, connect);
      const answers = this.#channel.stream(
        exchange,
        this.#frames(admitted.promise),
        { signal },
      );
      for await (const frame of answers) {
        if (this.#up) {
          throw unusable(this.#address, "it sent more than its Hello");
        }
        this.#admit(frame);
        this.#up = true;
        onUp();
        admitted.resolve(true);
      }
      throw unusable(this.#address, "it ended the stream");
    } catch (error) {
      if (error instanceof ConveyorError) return error;
      return unusable(this.#address, messageOf(error), error);
    } finally {
      admitted.resolve(false);
      this.end("the stream is over");
      await this.#channel?.close();
    }
  }

  #admit(frame: RaftFrame): void {
    const { peer, gate } = this.#address;
    try {
      const { hello } = readFrame(frame);
      if (!hello) throw new Error("its first frame has no Hello");
      gate.admitAnswer(hello, peer);
    } catch (error) {
      // This node refuses the peer. The code must not look like a refusal by the peer.
      throw unusable(this.#address, messageOf(error), error);
    }
  }

  async *#frames(
    admitted: Promise<boolean>,
  ): AsyncGenerator<RaftFrame, void, void> {
    yield helloFrame(this.#address.gate.hello("messages"));
    if (!await admitted) return;
    const { signal } = this.#ended;
    while (!signal.aborted) {
      if (this.#queue.empty) {
        await new Promise<void>((resolve) => this.#wake = resolve);
        this.#wake = undefined;
      } else {
        yield messagesFrame(this.#queue.take());
      }
    }
  }
}

function unusable(
  { peer, url }: PeerAddress,
  reason: string,
  cause?: unknown,
): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `Cannot use node ${peer} at "${url}": ${reason}`,
    { cause },
  );
}
