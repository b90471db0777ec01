/** Asks the sources of a pipeline's mirrors for new copies. A gap on the way to a mirror always needs one. */
import { asConveyorError, Code } from "../../base/errors.ts";
import type { Recopy } from "../../connector/contract.ts";
import { mirrorStages } from "../../plan/mirror_paths.ts";
import type { Plan } from "../../plan/plan.ts";
import type { OpenGaps } from "./open_gaps.ts";
import type { ReplicatedGaps } from "./replicated_gaps.ts";

export interface MirrorCopies {
  readonly plan: Plan;
  readonly gaps: ReplicatedGaps;
  /** For each source that feeds a mirror, by its id: sends a request, and returns its tables. */
  readonly sources: ReadonlyMap<
    string,
    (wanted: Recopy) => Promise<readonly string[]>
  >;
}

/** Sends rows again, and accepts the gaps that this mends. Returns the tables. */
export async function recopy(
  copies: MirrorCopies,
  wanted: Recopy,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { plan, gaps, sources } = copies;
  const tables = await request(copies, wanted);
  if (wanted.keys) return tables;
  const mended = mirrorStages(plan).union(sources);
  const open = (await gaps.open(plan.config.id, "", signal))
    .filter(({ stageId }) => mended.has(stageId));
  if (open.length === 0) return tables;
  // A gap can concern any table.
  const all = wanted.tables.length > 0
    ? await request(copies, { tables: [] })
    : tables;
  await gaps.accept(open, signal);
  return all;
}

/** Accepts the gaps of one stage, or of all if `stageId` is empty. Returns them. */
export async function acceptGaps(
  copies: MirrorCopies,
  stageId: string,
  signal: AbortSignal,
): Promise<readonly OpenGaps[]> {
  const { plan, gaps, sources } = copies;
  const open = await gaps.open(plan.config.id, stageId, signal);
  // A source copies its tables by itself when it passes a gap. A buffer or a mirror cannot.
  const behind = mirrorStages(plan).difference(sources);
  if (open.some(({ stageId }) => behind.has(stageId))) {
    await request(copies, { tables: [] });
  }
  await gaps.accept(open, signal);
  return open;
}

async function request(
  { sources }: MirrorCopies,
  wanted: Recopy,
): Promise<readonly string[]> {
  const tables: string[] = [];
  let notFound: unknown;
  for (const ask of sources.values()) {
    try {
      tables.push(...await ask(wanted));
    } catch (error) {
      // Another source may have the table.
      if (asConveyorError(error).code !== Code.NotFound) throw error;
      notFound = error;
    }
  }
  if (notFound && tables.length === 0) throw notFound;
  return tables;
}
