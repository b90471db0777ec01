/** Opens the dead letters of a router, and makes the parts that tell its cluster about them. */
import { systemClock } from "../../base/clock.ts";
import { systemScheduler } from "../../base/scheduler.ts";
import type { Peers } from "../hosting/placement/peers.ts";
import { foundingId } from "../../core/cluster/consensus/lineage.ts";
import type { KvDeadLetters } from "../../core/dead_letters/kv_dead_letters.ts";
import type { LetterSinkPort } from "../../core/dead_letters/letter.ts";
import { openKvDeadLetters } from "../../core/dead_letters/open_kv_dead_letters.ts";
import { letterAgeOf } from "./letter_bounds.ts";
import type { ResolvedRouterOptions } from "../router_options.ts";
import type { StartedNode } from "../start/start_node.ts";
import { LetterCounts, type LetterCountsParts } from "./letter_counts.ts";
import { LetterSpares } from "./letter_spares.ts";

/** Neither is started yet. */
export interface LetterKeepers {
  readonly counts: LetterCounts;
  readonly spares: LetterSpares;
}

export function openRouterLetters(
  directory: string,
  { nodeId, replicated, store: { identity } }: StartedNode,
  sinks: LetterSinkPort,
): Promise<KvDeadLetters> {
  return openKvDeadLetters({
    directory,
    identity: { nodeId, clusterId: foundingId(identity.clusterId) },
    sinks,
    ageOf: (pipelineId) => letterAgeOf(replicated.state, pipelineId),
  });
}

export function letterPartsOf(
  { founders, dial }: ResolvedRouterOptions,
  { replicated, store: { identity } }: StartedNode,
  { letters, peers, written, gaps }:
    & Pick<LetterCountsParts, "written" | "gaps">
    & { readonly letters: KvDeadLetters; readonly peers: Peers },
): LetterKeepers {
  const parts = { identity, replicated, letters };
  const counts = new LetterCounts({ ...parts, gaps, written });
  const spares = new LetterSpares({
    ...parts,
    peers,
    counts,
    announces: founders.length > 0,
    messageBytesMax: dial.messageBytesMax,
    clock: systemClock,
    scheduler: systemScheduler,
  });
  return { counts, spares };
}
