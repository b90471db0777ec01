/**
 * Tells the user of writes with an unknown outcome that no watch can repair. Pushed records have no watch, because a
 * newer record of their key can pass through another router. Neither have those of `once`, which does not wait.
 * After the failure of a gateway, a target that may only append gets none either.
 */
import { log } from "../../../base/log.ts";
import type { StageScope } from "./stage_scope.ts";
import { type Held, keyReader, writerOf } from "./target_keys.ts";

/** By the counters of each stage, which all of its versions share. */
const lostWrites: WeakMap<object, number> = new WeakMap();

const noKey =
  '. Its record has no key: set "replaces_by" of the stage to the parts that identify it at the target, such as json.id, or to nothing';
const mayAppend =
  '. If the target replaces records, set "replaces_by" of the stage, such as to key, for a repair. Otherwise set it to nothing';

/** Notes a call for the case of a crash. Its first record stands for all. Returns the function that ends it. */
export function beginUnwatched(
  stage: StageScope,
  [first]: Iterable<Held>,
): (() => void) | undefined {
  const { pipeline, context: { openWrites, tracker } } = stage.run;
  if (first === undefined || openWrites === undefined) return undefined;
  const [{ view, slots }, i] = first;
  const { fence } = tracker.senderOf(slots[i]!), { settings } = stage;
  const mayPut = settings.selector.hosted !== undefined &&
    (settings.targetKey!.needsKey || settings.kind === "transform");
  if (fence && !mayPut) return undefined;
  return openWrites.began(`${pipeline.id}/${settings.id}`, () => {
    const writer = writerOf(stage);
    if (writer === undefined || writer.effect() === "reads") return false;
    return keyReader(writer)(view, i) === undefined
      ? mayPut && writer.effect() === "replaces"
      : !fence;
  });
}

/** Warns of the first such call of a stage, and again whenever their number has grown tenfold. */
export function warnOfUnwatched(
  stage: StageScope,
  held: Iterable<Held>,
  isWatched: boolean,
): void {
  const writer = writerOf(stage), { tracker, ports } = stage.run.context;
  if (writer === undefined || writer.effect() === "reads") return;
  const keyOf = keyReader(writer), needsKey = writer.effect() === "replaces";
  let isUnwatched = false, lacksKey = false, lacksRepair = false;
  for (const [{ view, slots }, i] of held) {
    if (keyOf(view, i) === undefined) lacksKey = needsKey;
    else if (!tracker.senderOf(slots[i]!).fence) isUnwatched = true;
    else lacksRepair = !isWatched;
  }
  if (!isUnwatched && !lacksKey && !lacksRepair) return;
  const writes = (lostWrites.get(stage.counters) ?? 0) + 1;
  lostWrites.set(stage.counters, writes);
  if (!Number.isInteger(Math.log10(writes))) return;
  (ports.warn ?? log.warn)(
    "Write got no answer: its target can still apply it, after newer records" +
      (lacksKey ? noKey : lacksRepair ? mayAppend : ""),
    { pipeline: writer.pipelineId, stage: writer.stageId, writes },
  );
}
