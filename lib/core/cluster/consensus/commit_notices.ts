/**
 * Delays appends without entries, which only send the commit index to followers. The next append
 * usually contains the same index. So each write saves a message to every follower, and its answer.
 * Reads do not wait for these messages, because heartbeats contain the commit index too. A lost one
 * does no harm, because Raft tolerates lost messages.
 */
import type { Message } from "../raft/types.ts";
import type { Scheduler } from "../../../base/scheduler.ts";

/** Delay of a message that has only the commit index. Another message often carries it before. */
export const commitNoticeMs = 2;

/** The delayed messages of one node. */
export class CommitNotices {
  readonly #scheduler: Scheduler;
  readonly #send: (messages: readonly Message[]) => void;
  /** The latest message for each peer. */
  readonly #held = new Map<number, Message>();
  #cancel: (() => void) | undefined;

  /** `send` gets the messages when their delay is over. */
  constructor(
    scheduler: Scheduler,
    send: (messages: readonly Message[]) => void,
  ) {
    this.#scheduler = scheduler;
    this.#send = send;
  }

  /** Returns the messages to send now, in order, and delays the others. */
  delay(messages: readonly Message[]): readonly Message[] {
    const now: Message[] = [];
    for (const message of messages) {
      if (message.type !== "MsgApp") now.push(message);
      else if (message.entries.length > 0) {
        // This append contains the same commit index or a later one.
        this.#held.delete(message.to);
        if (this.#held.size === 0) this.#disarm();
        now.push(message);
      } else {
        this.#held.set(message.to, message);
        this.#cancel ??= this.#scheduler.after(
          commitNoticeMs,
          () => this.flush(),
        );
      }
    }
    return now;
  }

  /** Sends all delayed messages. */
  flush(): void {
    const held = [...this.#held.values()];
    this.close();
    if (held.length > 0) this.#send(held);
  }

  /** Drops all delayed messages. */
  close(): void {
    this.#disarm();
    this.#held.clear();
  }

  /** Cancels the timer. The next message then gets the full delay. */
  #disarm(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}
