/** The settings of a stage that drops duplicates. */
import type { Stage } from "../../../proto/messages/router.ts";
import { fieldNamed, plainFieldNames } from "../records/field.ts";
import { dedupeKeys, dedupeKeysMax } from "../limits.ts";
import type { Faults } from "./faults.ts";
import { SettingReader } from "./setting_reader.ts";
import type { DedupeSettings } from "./types.ts";

/** Fields of a key, and the time for which it is remembered. A pipeline with more is refused. */
const dedupeFieldsMax = 32;
const dedupeWithinMsMax = 3_660 * 24 * 3_600_000;

/** Undefined unless the stage at `stagePath` has `dedupe`. */
export function dedupeSettings(
  stage: Stage,
  stagePath: string,
  faults: Faults,
): DedupeSettings | undefined {
  if (stage.dedupe === undefined) return undefined;
  const { key, within, maxKeys } = stage.dedupe;
  const path = `${stagePath}.dedupe`;
  const read = new SettingReader(faults);
  if (key.length === 0 || key.length > dedupeFieldsMax) {
    const rule = `must name 1 to ${dedupeFieldsMax} fields, such as json.id`;
    faults.add(`${path}.key`, rule, key.length);
  }
  for (const name of key.filter((each) => !fieldNamed(each))) {
    const names = plainFieldNames.join(", ");
    const rule = `must be json.PATH, metadata.NAME or one of ${names}`;
    faults.add(`${path}.key`, rule, name);
  }
  if (within === undefined) {
    const rule = 'must say how long a key is remembered, such as "24h"';
    faults.addDescription(`${path}.within`, rule);
  }
  refuseCallSettings(stage, stagePath, faults);
  return {
    kind: "dedupe",
    key,
    withinMs: read.timeMs(`${path}.within`, within, 1, 1, dedupeWithinMsMax),
    keysMax: read.count(`${path}.max_keys`, maxKeys, dedupeKeys, dedupeKeysMax),
  };
}

function refuseCallSettings(stage: Stage, path: string, faults: Faults): void {
  const settings = {
    parallelism: stage.parallelism,
    rate: stage.rate,
    batch: stage.batch,
    retry: stage.retry,
    on_error: stage.onError !== undefined,
    on_unavailable: stage.onUnavailable,
    queue_records: stage.queueRecords,
    config: Object.keys(stage.config).length,
  };
  for (const [name, isSet] of Object.entries(settings)) {
    if (!isSet) continue;
    faults.addDescription(
      `${path}.${name}`,
      "must not be set on a dedupe stage, which has no queue and calls nothing",
    );
  }
}
