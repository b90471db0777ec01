/**
 * Checks what a message promises about the disk of its sender, at the moment when it is sent. A vote, or a
 * request for one, needs a durable term and vote. An ack needs durable entries. So a bug shows without a
 * crash.
 */
import type {
  Message,
  StorageView,
} from "../../lib/core/cluster/raft/types.ts";

/** The broken promise of a message, or undefined. */
export function brokenPromise(
  view: StorageView,
  message: Message,
): string | undefined {
  const { type, from, to, term, index, reject } = message;
  switch (type) {
    case "MsgVote":
      return holdsVote(view, term, from)
        ? undefined
        : `node ${from} asks for votes of term ${term} and has not that term, or its own vote, on disk`;
    case "MsgVoteResp":
      return reject || holdsVote(view, term, to)
        ? undefined
        : `node ${from} gives node ${to} its vote of term ${term}, and has not that on disk`;
    case "MsgAppResp": {
      const durable = view.initialState().hardState.term;
      if (durable < term) {
        return `node ${from} acknowledges in term ${term}, and has not that on disk`;
      }
      // In a later term the node may have replaced entries that it acknowledged.
      return reject || durable > term || index <= view.lastIndex()
        ? undefined
        : `node ${from} acknowledges entry ${index}, and its log on disk ends at ${view.lastIndex()}`;
    }
    default:
      return undefined;
  }
}

/** True if the disk has this vote, or a later term, in which the vote no longer matters. */
function holdsVote(view: StorageView, term: number, vote: number): boolean {
  const { hardState } = view.initialState();
  return hardState.term > term ||
    hardState.term === term && hardState.vote === vote;
}
