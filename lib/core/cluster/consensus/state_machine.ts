import type { AppliedAt, Restoration } from "../state/types.ts";

/**
 * The replicated state machine. Only commands change its state, so every node that applies the same
 * commands has the same state. It has no clock and no random numbers: times and new ids come with
 * the command.
 */
export interface StateMachine<Event = unknown> {
  /** The highest level of commands that it supports. @default 0 */
  readonly level?: number;
  /** The level that each member must support, whatever the log has. @default 0 */
  readonly oldestLevel?: number;
  /**
   * Applies one committed command. Never throws: a refusal of an invalid command is an answer too.
   */
  apply(command: Uint8Array, at: AppliedAt): Applied<Event>;
  /**
   * The present state, in chunks of at most 256 KiB. They can be read later, while further commands
   * are applied, and still show this moment.
   */
  snapshot(): Iterable<Uint8Array>;
  /**
   * Starts to build a new state from the chunks of a snapshot. The present state stays until then.
   */
  restoring(): Restoration;
}

/** The effect of a command. */
export interface Applied<Event> {
  /** The answer for the caller. */
  readonly answer: Uint8Array;
  /** The events for watchers, in order. */
  readonly events: readonly Event[];
  /** True if the whole state was replaced. Watchers must then start again. @default false */
  readonly replaced?: boolean;
}
