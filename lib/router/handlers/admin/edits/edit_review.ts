/** Gathers what `effectsOf` needs, asks the servers what an edit skips, and stores that as gaps. */
import type { MessageInit } from "../../../../../proto/codec.ts";
import type {
  Pipeline,
  SaveCheckpoint,
} from "../../../../../proto/messages/state.ts";
import { type FieldViolation, messageOf } from "../../../../base/errors.ts";
import type { StageName } from "../../../../connectors/shared/contract/contract.ts";
import type { Unread } from "../../../../connectors/shared/contract/input.ts";
import type { HostedLifecycle } from "../../../hosting/stages/hosted_lifecycle.ts";
import {
  hasCursor,
  rewoundSinks,
} from "../../../hosting/stages/replicated_cursors.ts";
import {
  logGap,
  type NewGap,
} from "../../../hosting/stages/replicated_gaps.ts";
import { hostedName } from "../../../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../../../core/cluster/state/state.ts";
import {
  type Effect,
  type Known,
  lineOf,
  lossText,
  type Skip,
} from "../../../../pipelines/plan/edits/effect.ts";
import {
  type Change,
  effectsOf,
} from "../../../../pipelines/plan/edits/effects.ts";
import { inputOf, sourcesIn } from "../../../../pipelines/plan/edits/inputs.ts";
import { sourceNameOf } from "../../../../pipelines/plan/edits/stage_effects.ts";
import type { Plan } from "../../../../pipelines/plan/plan.ts";
import type { PlannedStage } from "../../../../pipelines/plan/reading.ts";
import { progressName } from "../../../../core/flow/admission/progress_name.ts";

export interface ReviewParts {
  readonly state: State;
  readonly hosted: Pick<HostedLifecycle, "gaps" | "probes">;
  /** The number of dead letters in the whole cluster, by stage id. */
  readonly letters: (
    pipelineId: string,
  ) => Promise<ReadonlyMap<string, number>>;
}

interface Reviewed extends Change {
  /** The stored form of `before`. It names the gaps, so routers that serve the same file make each gap once. */
  readonly present?: Readonly<Pipeline> | undefined;
}

/** Begins the gap of a stage that an edit has removed. Its return mends that gap. */
const removalText = "An edit has removed the stage";

export class EditReview {
  readonly #parts: ReviewParts;
  readonly #change: Reviewed;
  readonly #effects: readonly Effect[];
  readonly #losses = new Map<Effect, string>();
  readonly #failures: string[] = [];

  private constructor(parts: ReviewParts, change: Reviewed, known: Known) {
    this.#parts = parts;
    this.#change = change;
    this.#effects = effectsOf(change, known);
  }

  /** It changes nothing. It must come before the change, after which a source overwrites its cursor. */
  static async of(change: Reviewed, parts: ReviewParts): Promise<EditReview> {
    const review = new EditReview(parts, change, await knownOf(change, parts));
    if (review.faults.length === 0) await review.#measure();
    return review;
  }

  /** The reasons to refuse the change. */
  get faults(): readonly FieldViolation[] {
    const faults = this.#effects.flatMap(({ fault }) => fault ?? []);
    return [...Map.groupBy(faults, ({ field }) => field).values()].map((
      [first],
    ) => first!);
  }

  get lines(): readonly string[] {
    const lines = this.#effects
      .flatMap((effect) => lineOf(effect, this.#losses.get(effect)) ?? []);
    return [...new Set([...lines, ...this.#failures])];
  }

  /** For the command that stores the change. */
  get gaps(): MessageInit<SaveCheckpoint>[] {
    return this.#stageGaps().flatMap(([stage, gap]) =>
      this.#parts.hosted.gaps.checkpointWith(stage, 0, gap) ?? []
    );
  }

  /** The step right after the change is stored. */
  async stored(signal: AbortSignal): Promise<void> {
    await this.#keepGaps();
    await this.#closeGaps(signal).catch((error) =>
      this.#failures.push(`Cannot close mended gaps: ${messageOf(error)}`)
    );
  }

  async #measure(): Promise<void> {
    await Promise.all(this.#effects.map(async (effect) => {
      const { skip } = effect;
      const loss = skip && lossText(skip, await this.#skipped(skip));
      if (loss) this.#losses.set(effect, loss);
    }));
  }

  async #skipped({ plan, source, heirId }: Skip): Promise<Unread | undefined> {
    const { probes } = this.#parts.hosted;
    const unread = await probes.unread(plan, source);
    if (!unread?.amount || heirId === undefined) return unread;
    const ofHeir = await probes.unread(plan, source, heirId);
    if (unread.isPartial && ofHeir?.isPartial) return undefined;
    return ofHeir && { ...unread, amount: unread.amount - ofHeir.amount };
  }

  #stageGaps(): readonly [StageName, NewGap][] {
    const { plan, present } = this.#change, { pipelines } = this.#parts.state;
    return this.#effects.flatMap((effect) => {
      const { skip, advice = "" } = effect, loss = this.#losses.get(effect);
      const stage = skip?.gapAt;
      if (!loss || !stage || !pipelines.get(stage.pipelineId)) return [];
      const cause = !plan
        ? "The pipeline that read this data before was deleted"
        : hasStage(plan, stage.stageId)
        ? "An edit has changed the source"
        : removalText;
      return [[stage, {
        id: `${present?.version} ${present?.updatedAtMs} ${skip.place}`,
        what: `${cause}. ${loss}`,
        wayOut: advice,
        onGap: "continue",
        sparesMirrors: true,
      }]];
    });
  }

  /** The command of the change can have stored a gap already. That gap is only logged. */
  async #keepGaps(): Promise<void> {
    const { gaps } = this.#parts.hosted;
    for (const [stage, gap] of this.#stageGaps()) {
      try {
        if (gaps.checkpointWith(stage, 0, gap)) await gaps.keep(stage, 0, gap);
        else logGap(stage, 0, gap);
      } catch (error) {
        this.#failures.push(`Cannot store the gap: ${messageOf(error)}`);
      }
    }
  }

  async #closeGaps(signal: AbortSignal): Promise<void> {
    const { before, plan } = this.#change, { gaps } = this.#parts.hosted;
    const resumed = this.#effects.flatMap(({ resumes }) => resumes ?? []);
    if (!before || !plan || resumed.length === 0) return;
    const open = await gaps.open(plan.config.id, "", signal);
    const mended = open.filter(({ stageId, gaps: { count, latest } }) =>
      resumed.includes(stageId) && count === 1n &&
      latest[0]!.what.startsWith(removalText)
    );
    await gaps.accept(mended, signal);
  }
}

function hasStage({ stages }: Plan, stageId: string): boolean {
  return stages.some(({ id }) => id === stageId);
}

async function knownOf(
  { before, plan }: Change,
  { state, hosted: { probes }, letters }: ReviewParts,
): Promise<Known> {
  const servers = new Map<PlannedStage, readonly string[] | undefined>();
  for (const each of before && plan ? [before, plan].flatMap(sourcesIn) : []) {
    servers.set(each.stage, await probes.servers(each.plan, each.stage));
  }
  const removes = plan && before?.stages.some(({ id }) => !hasStage(plan, id));
  const counts = removes ? await letters(plan.config.id) : undefined;
  const hasOffsets = (name: string): boolean =>
    state.offsets.list(name, { first: 0, count: 1 }).length > 0;
  return {
    serversOf: (stage) => servers.get(stage) ?? inputOf(stage)!.servers,
    isRewound: (stageId) =>
      !!before && rewoundSinks(state, before).includes(stageId),
    lettersAt: (stageId) => counts?.get(stageId) ?? 0,
    hasRun: ({ config: { id } }, stage) =>
      !probes.readsAll(stage) &&
      !!state.checkpoints.get(hostedName(id, stage.id)),
    hasPosition({ config: { id } }, stage) {
      const name = sourceNameOf(stage), own = hostedName(id, stage.id);
      if (name) return hasOffsets(name) || hasOffsets(progressName(name, id));
      if (stage.config.address) return hasOffsets(own);
      return !probes.readsAll(stage) && hasCursor(state, own);
    },
  };
}
