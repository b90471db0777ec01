/** Reports what a source of files or objects cannot prove after a restart. */
import type { ReadEvent, StageContext } from "../contract/contract.ts";
import type { ListingWarnings } from "./read_spans.ts";

export function* reportWarnings(
  { repeated, unproven, trusted, trustedToMs, fromMs, toMs, id }:
    ListingWarnings,
  things: "files" | "objects",
  { log }: StageContext,
): Generator<ReadEvent> {
  if (repeated > 0) {
    log.warn(
      `New ${things} have old times: reading all ${things} of those times again`,
      { count: repeated },
    );
  }
  if (trusted > 0) {
    log.warn(
      `The oldest ${things} count as read without proof: older ones are gone, or the cursor has only their time. ` +
        "If one of them came while the source was stopped, it is not read: write it again",
      { count: trusted, timesUpTo: new Date(trustedToMs).toJSON() },
    );
  }
  if (unproven === 0) return;
  const [from, to] = [fromMs, toMs].map((ms) => new Date(ms).toJSON());
  yield {
    kind: "gap",
    id: `unproven ${id}`,
    what:
      `The cursor cannot prove that ${unproven} ${things} with times from ${from} to ${to} were read, ` +
      `because other ${things} of those times are gone. One of them may be new and unread`,
    wayOut: "If one of them is new, write it again",
  };
}
