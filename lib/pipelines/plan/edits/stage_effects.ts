/** Decides what an edit does to the state of stages, apart from the cursors of sources. */
import { StageType } from "../../../../proto/messages/router.ts";
import { quote } from "../../../base/errors.ts";
import { isMirror } from "../../../connectors/shared/mirror/options.ts";
import { stagesBehind } from "../checks/edge_checks.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";
import {
  type Effect,
  type Known,
  nameOf,
  wasAdvice,
  wasFault,
} from "./effect.ts";
import { outdatesKeys } from "./key_effects.ts";
import { workOf } from "./renames.ts";

export function stageEffects(
  before: Plan,
  plan: Plan,
  known: Known,
): readonly Effect[] {
  const added = plan.stages
    .filter(({ id }) => !before.stages.some((each) => each.id === id));
  const addsBuffer = !before.config.buffer && plan.config.buffer;
  return before.stages.flatMap((old) => {
    const same = plan.stages.find(({ id }) => id === old.id);
    const heir = same
      ? undefined
      : added.find(({ config }) => workOf(config) === workOf(old.config));
    const letters = same ? 0 : known.lettersAt(old.id);
    const texts = [
      letters > 0 &&
      `The dead letters of ${
        nameOf(old)
      } are left behind without their stage (${letters})`,
      heir && isMirror(old.options) &&
      `The claims of the mirror ${nameOf(old)} on its tables are left behind`,
      heir && isInKeys(before, old) &&
      `The id ${
        nameOf(old)
      } is a part of idempotency keys, so a target does not recognize a record that is read again after this edit`,
    ].filter((text) => typeof text === "string");
    return [
      ...texts.map((text) => ({ text, advice: heir && wasAdvice(old, heir) })),
      ...dedupeEffects(
        old,
        same,
        heir && outdatesKeys(before, plan, old) ? undefined : heir,
        plan,
      ),
      ...!same && known.isRewound(old.id)
        ? [rewindEffect(old, heir, plan)]
        : [],
      ...same && addsBuffer && known.isRewound(old.id)
        ? [bufferFault(old)]
        : [],
      ...known.hasPosition(before, old) ? producerEffects(old, plan) : [],
    ];
  });
}

/** Names what the stages of `before` have created on their servers, and `plan` no longer uses. A router removes its own file. */
export function unusedEffects(before: Plan, plan: Plan): readonly Effect[] {
  return before.running.stages.flatMap((
    { facts: { creates, ifUnused, isInDataDir } },
  ) =>
    creates && !isInDataDir && !plan.created.includes(creates)
      ? [{
        text: `The pipeline no longer uses ${creates}, which is left behind`,
        advice: ifUnused ?? "Remove it from its server",
      }]
      : []
  );
}

/** The routers remove the keys of a stage that is gone, so `was` cannot bring them back. */
function dedupeEffects(
  old: PlannedStage,
  same: PlannedStage | undefined,
  heir: PlannedStage | undefined,
  plan: Plan,
): readonly Effect[] {
  const key = old.config.dedupe?.key.join(), next = same?.config.dedupe;
  if (key === undefined || key === next?.key.join()) return [];
  if (heir) {
    const harm = 'Without "was", repeats of earlier records would pass';
    return [wasFault(old, heir, plan, harm)];
  }
  if (
    next?.key.toSorted().join() === old.config.dedupe!.key.toSorted().join()
  ) {
    const field = `stages[${same!.index}].dedupe.key`;
    const description = `must keep the order [${
      key.replaceAll(",", ", ")
    }], or the stored keys would not match, and repeats of earlier records would pass`;
    return [{ fault: { field, description } }];
  }
  const cause = next ? 'its "key" changes' : "it is removed";
  return [{
    text: `The keys that ${
      nameOf(old)
    } remembers are left behind, because ${cause}. So repeats of earlier records pass`,
  }];
}

/** A sink that gets only the first part of a rewind has old values in place of newer ones. */
function rewindEffect(
  old: PlannedStage,
  heir: PlannedStage | undefined,
  plan: Plan,
): Effect {
  const harm = `the records that "offsets reset --only" still has for ${
    nameOf(old)
  } would reach no stage, so its target can keep old values`;
  return heir ? wasFault(old, heir, plan, `Without "was", ${harm}`) : {
    text: `Stage ${nameOf(old)} is removed, and ${harm}`,
    advice: "If another stage takes its place, reset again for that stage",
  };
}

/** A buffer does not store for which sinks a record is meant, so the rest of the rewind would not enter it. */
function bufferFault(sink: PlannedStage): Effect {
  const description =
    `must not be added while "offsets reset --only" still has records for ${
      nameOf(sink)
    }, whose target would keep old values: apply again when "conveyor offsets" no longer names that stage`;
  return { fault: { field: "buffer", description } };
}

/** The offsets of a named source belong to its name, whatever the id of its stage. */
function producerEffects(old: PlannedStage, plan: Plan): readonly Effect[] {
  const name = sourceNameOf(old);
  if (!name || plan.stages.map(sourceNameOf).includes(name)) return [];
  return [{
    text: `The pipeline no longer takes the source ${
      quote(name)
    }, whose offsets are left behind. Its further records are never read here. If it gets a new name, its earlier records can be read again, with new idempotency keys`,
  }];
}

export function sourceNameOf({ config }: PlannedStage): string | undefined {
  return config.stageType === StageType.Source
    ? config.serviceSelector?.serviceName
    : undefined;
}

/** True if a target gets keys that depend on the id of the stage. A source with a cursor has its own line. */
function isInKeys(plan: Plan, { id, config, facts }: PlannedStage): boolean {
  const behind = stagesBehind(plan, [id]);
  const dropsRepeats = behind.some(({ facts }) => facts.keyScope);
  if (config.stageType === StageType.Source) {
    return dropsRepeats && !!facts.listens && facts.keysFrom !== "content";
  }
  if (config.dedupe) return false;
  const isExtended = (plan.running.pipeline?.sinks ?? [])
    .some((sink) => sink.extendsKeys && behind.some((it) => it.id === sink.id));
  // A producer's record without a key gets one from the transforms on its path.
  const producers = plan.stages.filter(sourceNameOf).map((each) => each.id);
  return isExtended ||
    dropsRepeats && config.stageType !== StageType.Sink &&
      stagesBehind(plan, producers).some((each) => each.id === id);
}
