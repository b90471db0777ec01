/**
 * Queues messages for one peer. Votes and heartbeats overtake appends and their answers, which keep
 * their order. The number of messages and their bytes are limited.
 */
import type { Message, MessageType } from "../raft/types.ts";
import { messageBytes } from "./message_codec.ts";

/** Size of a frame with several Raft messages. A larger message goes alone. */
export const raftFrameBytesMax = 256 * 1024;
/** Raft messages that wait for one peer. More are dropped, and Raft sends them again. */
export const raftQueueMessagesMax = 10_000;
export const raftQueueBytesMax = 32 * 1024 * 1024;

/** The queue of one peer. */
export class SendQueue {
  readonly #urgent = new Lane();
  readonly #bulk = new Lane();
  #bytes = 0;

  get empty(): boolean {
    return this.#urgent.length === 0 && this.#bulk.length === 0;
  }

  /**
   * Adds a message. Returns false if there is no room, and the message is dropped. An empty queue
   * accepts any message.
   */
  push(message: Message): boolean {
    const bytes = messageBytes(message);
    const messages = this.#urgent.length + this.#bulk.length;
    if (
      messages >= raftQueueMessagesMax ||
      (messages > 0 && this.#bytes + bytes > raftQueueBytesMax)
    ) return false;
    this.#bytes += bytes;
    (isBulk(message.type) ? this.#bulk : this.#urgent).push(message, bytes);
    return true;
  }

  /** Takes the messages of the next frame: as many as fit, but at least one. */
  take(): readonly Message[] {
    const messages: Message[] = [];
    let room = raftFrameBytesMax;
    for (const lane of [this.#urgent, this.#bulk]) {
      while (lane.length > 0) {
        const bytes = lane.nextBytes;
        if (bytes > room && messages.length > 0) return messages;
        room -= bytes;
        this.#bytes -= bytes;
        messages.push(lane.shift());
      }
    }
    return messages;
  }

  clear(): void {
    this.#urgent.clear();
    this.#bulk.clear();
    this.#bytes = 0;
  }
}

/** True for messages that must keep their order and can be large. */
function isBulk(type: MessageType): boolean {
  return type === "MsgApp" || type === "MsgAppResp" || type === "MsgProp";
}

/**
 * Number of taken messages that can stay in the array. Above it, they are removed once they are
 * half of it.
 */
const takenMax = 256;

/** A queue that does not move its messages at each step. */
class Lane {
  readonly #messages: Message[] = [];
  readonly #sizes: number[] = [];
  #head = 0;

  get length(): number {
    return this.#messages.length - this.#head;
  }

  get nextBytes(): number {
    return this.#sizes[this.#head]!;
  }

  push(message: Message, bytes: number): void {
    this.#messages.push(message);
    this.#sizes.push(bytes);
  }

  shift(): Message {
    const message = this.#messages[this.#head++]!;
    if (this.length === 0) this.clear();
    else if (
      this.#head >= takenMax && 2 * this.#head >= this.#messages.length
    ) {
      this.#messages.splice(0, this.#head);
      this.#sizes.splice(0, this.#head);
      this.#head = 0;
    }
    return message;
  }

  clear(): void {
    this.#messages.length = 0;
    this.#sizes.length = 0;
    this.#head = 0;
  }
}
