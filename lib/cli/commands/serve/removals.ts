// Pure: no I/O, no clock, no randomness.
/** Tells from a pipeline's history whether `serve` or an operator has decided what it does. */
import type { PipelineChange } from "../../../../proto/messages/state.ts";

/** Newest first. */
type Changes = readonly Pick<PipelineChange, "kind" | "author">[];

/** The author of the changes that `serve` makes. */
export function serveAuthor(path: string | undefined): string {
  return `serve ${path ?? "without files"}`;
}

/** True if `serve` has stored the present version, and has not disabled it since. */
export function followsFile(changes: Changes): boolean {
  const last = changes.find(({ kind, author }) =>
    kind === "created" || kind === "updated" || isServe(author)
  );
  return last !== undefined && isServe(last.author) && last.kind !== "disabled";
}

/** True if `serve` has disabled the pipeline, and nobody has changed it since. */
export function isRemoved([last]: Changes): boolean {
  return last?.kind === "disabled" && isServe(last.author);
}

/** The author of a call with a token named "serve" is "serve (10.0.0.7)". */
function isServe(author: string): boolean {
  return /^serve [^(]/.test(author);
}
