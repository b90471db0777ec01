/** Pulls from a source twice. It acknowledges records only if the user allows it. */
import { asConveyorError, ConveyorError } from "../../../base/errors.ts";
import { systemScheduler } from "../../../base/scheduler.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import {
  AckStatus,
  type PartitionPosition,
} from "../../../../proto/messages/source.ts";
import { sourceService } from "../../../../proto/services.ts";
import {
  checkPullWaitMs,
  checkSamplesMax,
} from "../../../../clients/limits.ts";
import { onlyItem } from "../../../core/net/only_item.ts";
import { failedCall, type Finding, isWrong, ok, unchecked } from "./finding.ts";
import { judgePull, judgeStart, middleOf } from "./pull_verdicts.ts";
import { ask, checkerName, isMissing, stated, type Trial } from "./trial.ts";

const { acknowledge, getWatermark, pullRecords } = sourceService.methods;

/** Resolves with no finding if the service is no source. */
export async function trySource(trial: Trial): Promise<Finding[]> {
  const named = trial.flags.text("name");
  const asked = named ??
    ((await stated(trial, getWatermark))?.sourceId || checkerName);
  let acks = unchecked(
    "acks",
    "Nothing was acknowledged. --allow-writes acknowledges the first record, which the source may then delete.",
  );
  const first = await pull(trial, asked, [], async (records, batches) => {
    if (batches === 1 && trial.flags.isSet("allow-writes")) {
      acks = await tryAck(trial, asked, records[0]!);
    }
    // Some sources begin their numbers again in each batch.
    return batches > 1 && records.length >= checkSamplesMax;
  });
  if (isMissing(first)) return [];
  if (first instanceof ConveyorError) {
    const advice = "If it needs another source_id, give it with --name.";
    return [failedCall("records", first, named ? undefined : advice)];
  }
  if (first.length === 0) {
    return [
      unchecked("records", "It sent no record. Try it when it has some."),
    ];
  }
  const found = judgePull(first, asked, named !== undefined);
  if (found.some(isWrong)) return found;
  const { sourceId } = first[0]!.id!, start = middleOf(first);
  const second = await pull(
    trial,
    sourceId,
    [start],
    (records) => records.some(({ id }) => id?.partition === start.partition),
  );
  return found.concat(
    second instanceof ConveyorError
      ? failedCall("start", second, "It may still hold the first pull.")
      : judgeStart(start, first, second),
    acks,
  );
}

async function tryAck(
  trial: Trial,
  sourceId: string,
  { id }: Record,
): Promise<Finding> {
  const answer = await ask(trial, acknowledge, {
    sourceId,
    consumerId: checkerName,
    recordAcks: [{ recordId: id, status: AckStatus.Accepted }],
  });
  if (isMissing(answer)) {
    return ok("acks", "It has no Acknowledge, and needs none.");
  }
  return answer instanceof ConveyorError
    ? failedCall("acks", answer)
    : ok("acks", "It takes acks.");
}

/** Reads until `isEnough`, the end of the stream, or the end of its time. */
async function pull(
  { transport }: Trial,
  sourceId: string,
  start: PartitionPosition[],
  isEnough: (
    records: readonly Record[],
    batches: number,
  ) => boolean | Promise<boolean>,
): Promise<Record[] | ConveyorError> {
  const request = onlyItem({
    sourceId,
    consumerId: checkerName,
    start,
    partitions: start.map(({ partition }) => partition),
    maxInFlight: checkSamplesMax,
    maxBatchRecords: checkSamplesMax / 4,
  });
  const late = new AbortController(), { signal } = late;
  const cancel = systemScheduler.after(checkPullWaitMs, () => late.abort());
  let records: Record[] = [], batches = 0;
  try {
    for await (
      const batch of transport.stream(pullRecords, request, { signal })
    ) {
      if (batch.records.length === 0) continue;
      records = records.concat(batch.records);
      if (await isEnough(records, ++batches)) break;
    }
  } catch (error) {
    // A router opens a broken stream again.
    if (!signal.aborted && records.length === 0) return asConveyorError(error);
  } finally {
    cancel();
  }
  return records;
}
