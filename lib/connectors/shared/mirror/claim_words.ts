// Pure
/** Names the mirror that has claimed a place. A sentence names no other pipeline, and none of its tables. */
import { quote, type RelatedNames } from "../../../base/errors.ts";
import { relatedNames } from "../../../base/related.ts";

/** Mirrors have names such as `orders/out`. */
function pipelineOf(mirror: string): string {
  return mirror.slice(0, mirror.lastIndexOf("/"));
}

/** Says to the mirror `own` that the mirror `other` keeps a copy of `table`. */
export function claimWords(own: string, other: string, table: string): string {
  const pipeline = pipelineOf(other);
  return pipeline === pipelineOf(own)
    ? `stage ${
      quote(other.slice(pipeline.length + 1))
    } keeps the copy of ${table}`
    : "another pipeline keeps the copy of a table";
}

/** The name that `claimWords` leaves out. */
export function claimRelated(own: string, other = own): RelatedNames[] {
  const pipeline = pipelineOf(other);
  if (pipeline === pipelineOf(own)) return [];
  return [relatedNames("pipeline", [pipeline])];
}
