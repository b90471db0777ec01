/**
 * Runs the functions before a mirror over rows of the source, in processes of their own. Each row gives
 * one record: the function's output, or a delete if the row is dropped.
 */
import type { Record } from "../../../../../proto/messages/common.ts";
import { transformService } from "../../../../../proto/services.ts";
import { batchCodec } from "../../../../../proto/shared_codecs.ts";
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import type { SourceRows } from "../../contract/inspection.ts";
import { BatchView } from "../../../../core/records/batch_view.ts";
import { readAnswer } from "../../../../core/records/function_answer.ts";
import {
  changeEntry,
  type SourceTable,
} from "../../../../core/records/table_change.ts";
import type { TransformPort } from "../../../../core/flow/ports.ts";
import type { TransformStage } from "../../../../core/topology/types.ts";
import { MalformedChange } from "../changes/rows.ts";
import { tableLabel } from "../stops.ts";
import { keyReader } from "./record_keys.ts";

export interface RowFunction {
  readonly stage: TransformStage;
  readonly port: TransformPort;
}

const { processBatch } = transformService.methods;

/** Returns a serialized RecordBatch. Throws if a function does not keep the key of each row. */
export async function expectedRows(
  functions: readonly RowFunction[],
  table: SourceTable,
  { batch, versions }: SourceRows,
  signal: AbortSignal,
): Promise<Uint8Array> {
  if (functions.length === 0) return batch;
  const given = batchCodec.decode(batch).records, records = [...given];
  const keyOf = keyReader(new BatchView(batch), table);
  let live = [...records.keys()].filter((i) => versions[i] !== 0);
  for (const { stage, port } of functions) {
    const refuse = (i: number, what: string): never => {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot compare table ${tableLabel(table)}: for the row ${
          new TextDecoder().decode(given[i]!.key)
        }, the function ${quote(stage.id)} ${what}`,
      );
    };
    const kept: number[] = [];
    for (let done = 0; done < live.length;) {
      const inputs = live.slice(done, done + stage.batch.recordsMax);
      const request = processBatch.request.encode({
        inputBatch: { records: inputs.map((i) => records[i]!) },
        transformConfig: stage.config,
      });
      const limits = { signal, timeoutMs: undefined, records: inputs.length };
      const { outputs, outcomes } = readAnswer(
        await port.call(request, limits),
        inputs.length,
      );
      const view = new BatchView(outputs), newKeyOf = keyReader(view, table);
      let at = 0;
      for (const outcome of outcomes) {
        const i = live[done++]!, input = given[i]!;
        if (outcome === 0) {
          records[i] = deleteOf(input);
          continue;
        }
        if (typeof outcome === "string") refuse(i, `fails: ${outcome}`);
        if (outcome !== 1) refuse(i, `returns ${outcome} records`);
        const output = view.record(at);
        const fault = tableOf(output) === tableOf(input)
          ? keyFault(keyOf(i), () => newKeyOf(at++))
          : "changes the table";
        if (fault) refuse(i, fault);
        records[i] = { ...output, id: input.id };
        kept.push(i);
      }
    }
    live = kept;
  }
  return batchCodec.encode({ records });
}

function keyFault(
  key: readonly string[],
  readNew: () => readonly string[],
): string | undefined {
  try {
    const other = readNew();
    return key.every((text, n) => text === other[n])
      ? undefined
      : "changes the key, so a row of the target cannot be found at the source";
  } catch (error) {
    if (!(error instanceof MalformedChange)) throw error;
    return `returns no change: ${error.message}`;
  }
}

function tableOf({ metadata }: Record): string | undefined {
  return metadata[changeEntry.table];
}

function deleteOf(row: Record): Record {
  const key = new TextDecoder().decode(row.key);
  const payload = `{"op":"delete","before":${key},"after":null}`;
  return { ...row, payload: new TextEncoder().encode(payload) };
}
