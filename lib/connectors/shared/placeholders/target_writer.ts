/**
 * Makes a sink with one table, file or folder write to the target that each record names. Each target
 * gets its records in their order, from a writer of its own.
 */
import { systemClock } from "../../../base/clock.ts";
import {
  Code,
  ConveyorError,
  hasCode,
  messageOf,
  quote,
} from "../../../base/errors.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import type {
  Failure,
  SinkDriver,
  StageContext,
  WriteCall,
  Writer,
} from "../contract/contract.ts";
import { unknownFault } from "../sink/unknown_fault.ts";
import { encodingFault, failureAt } from "../sink/write_encoded.ts";
import type { SnapshotTable } from "../contract/snapshot.ts";
import { sharingTargetsMax } from "./limits.ts";
import { OpenTargets } from "./open_targets.ts";
import {
  isRecordTemplate,
  type NameOf,
  namesFor,
  type Naming,
} from "./record_names.ts";
import { hasPlaceholder } from "./template.ts";
import { WrongTarget } from "./wrong_target.ts";

/** The tables, files or folders that one stage keeps open. The target that was idle longest is closed. */
export const openTargetsMax = 64;
/** The tables of a batch that share a transaction, and the records of each. A table with more gets its own. */
const togetherTargetsMax = 100;
const togetherRecordsMax = 5_000;
/** After this share of the time for a write, the other targets of the batch wait for the next write. */
const targetsTimeShare = 0.5;

export interface Targets<Options> {
  readonly naming: Naming;
  /** The option that names the target. */
  template(options: Options): string;
  /** The options of a sink that has only this target. It may be that of a table of a snapshot. */
  optionsFor(options: Options, name: string, table?: SnapshotTable): Options;
  /** Throws if no target could be written. It is all that `apply` can check. */
  checkServer(options: Options, stage: StageContext): Promise<unknown>;
  /** The targets with work that a crash has left. No later record may name them, so they are opened at the start. */
  unfinished?(options: Options): readonly string[];
  /** For targets that share something. @default each target has a writer of the sink's own driver */
  share?(options: Options, stage: StageContext): TargetDriver<Options>;
}

export interface TargetDriver<Options>
  extends Pick<SinkDriver<Options>, "check" | "open"> {
  /**
   * Writes as many of the first parts as it can at once, and resolves with the failures of each. Undefined
   * if it has tried in vain, and has written nothing.
   */
  together?(
    parts: readonly Part[],
    call: WriteCall,
  ): Promise<(readonly Failure[])[] | undefined>;
  close?(): Promise<void>;
}

/** The records of a batch for one target. */
interface Part {
  readonly writer: Writer;
  batch(): BatchView;
}

export function withTargets<Options>(
  driver: SinkDriver<Options>,
  targets: Targets<Options>,
): SinkDriver<Options> {
  const isPlain = (options: Options): boolean =>
    !isRecordTemplate(targets.template(options));
  return {
    ...driver,
    async check(options, stage, ...rest) {
      const template = targets.template(options);
      if (!hasPlaceholder(template)) {
        return await driver.check!(options, stage, ...rest);
      }
      // The check of the pipeline file cannot see into a reference.
      if (isPlain(options)) {
        throw new ConveyorError(
          Code.FailedPrecondition,
          `The ${targets.naming.noun} has an unknown placeholder, found ${
            quote(template)
          }`,
        );
      }
      await targets.checkServer(options, stage);
      return [];
    },
    async open(options, stage) {
      if (isPlain(options)) return await driver.open(options, stage);
      const check = targets.checkServer(options, stage);
      await (targets.share && stage.pulse?.during(check) || check);
      const shared: TargetDriver<Options> = targets.share?.(options, stage) ??
        driver;
      let hasWarned = false;
      const open = async (name: string): Promise<Writer> => {
        const own = targets.optionsFor(options, name);
        try {
          const warnings = await shared.check!(own, stage);
          // The targets of a stage are alike, so their warnings are too.
          if (!hasWarned) warnings.forEach((text) => stage.log.warn(text));
          hasWarned ||= warnings.length > 0;
          return await shared.open(own, stage);
        } catch (error) {
          if (!hasCode(error, Code.FailedPrecondition)) throw error;
          await targets.checkServer(options, stage);
          // A missing right or a full disk is no fault of the records. The stage names the first that waits.
          throw error instanceof WrongTarget
            ? new TargetRefusal(Code.InvalidArgument, error.message)
            : new ConveyorError(unknownFault, messageOf(error));
        }
      };
      const nameOf = namesFor(targets.template(options), targets.naming);
      const writers = new OpenTargets(
        open,
        targets.share ? sharingTargetsMax : openTargetsMax,
      );
      for (const name of targets.unfinished?.(options) ?? []) {
        await writers.open(name).catch((error) =>
          stage.log.warn("Cannot finish the work of an earlier run", {
            target: name,
            error,
          })
        );
      }
      return {
        write: targetWrite(nameOf, writers, shared.together),
        finish: (waitMs) => writers.finish(waitMs),
        close: async () =>
          void await Promise.all([writers.close(), shared.close?.()]),
      };
    },
  };
}

/** The server works, but has no such target. The records that name it become dead letters. */
class TargetRefusal extends ConveyorError {}

export function targetWrite(
  nameOf: NameOf,
  writers: Pick<OpenTargets, "openFirst" | "use">,
  together?: TargetDriver<unknown>["together"],
): Writer["write"] {
  return async (batch, call) => {
    const failures: Failure[] = [];
    const groups = new Map<string, number[]>();
    for (let i = 0; i < batch.count; i++) {
      try {
        const name = nameOf(batch, i);
        if (!groups.get(name)?.push(i)) groups.set(name, [i]);
      } catch (error) {
        failures.push(failureAt(i, encodingFault(error)));
      }
    }
    const names = writers.openFirst(groups.keys());
    const isLate = () => timeLeftMs(call) < call.timeoutMs * targetsTimeShare;
    const use = <T>(name: string, work: (writer: Writer) => T) =>
      writers.use(name, timeLeftMs(call) * targetsTimeShare, work, call.pulse);
    let sharedMax = together && names.length > 1 ? togetherTargetsMax : 0;

    /** Writes the target at `at`, and perhaps some that follow it. Resolves with the failures of each. */
    const writeFrom = async (at: number): Promise<(readonly Failure[])[]> => {
      const parts: Part[] = [];
      for (const name of names.slice(at, at + sharedMax)) {
        const indexes = groups.get(name)!;
        if (indexes.length > togetherRecordsMax || isLate()) break;
        // A later target that does not open has its own turn.
        const writer = await use(name, (it) => it)
          .catch((error) =>
            parts.length > 0 ? undefined : Promise.reject(error)
          );
        if (!writer) break;
        parts.push({ writer, batch: () => copyOf(batch, indexes) });
      }
      const written = parts.length > 1
        ? await together!(parts, restOf(call))
        : [];
      if (written?.length) return written;
      if (!written) sharedMax = 0;
      const name = names[at]!, own = copyOf(batch, groups.get(name)!);
      return [await use(name, (writer) => writer.write(own, restOf(call)))];
    };

    for (let at = 0, hasStopped = false; at < names.length;) {
      const whole = (error?: Error): Failure[][] => [[
        { from: 0, to: groups.get(names[at]!)!.length, ...error && { error } },
      ]];
      hasStopped ||= at > 0 && isLate();
      const written = hasStopped
        ? whole()
        : await writeFrom(at).catch((error) => {
          if (error instanceof TargetRefusal) return whole(error);
          // The stage gets the error when the target is the first of a write.
          if (at === 0) throw error;
          hasStopped = true;
          return whole();
        });
      for (const own of written) {
        const indexes = groups.get(names[at++]!)!;
        for (const { from, to, error } of own) {
          for (let n = from; n < to; n++) {
            failures.push(failureAt(indexes[n]!, error));
          }
        }
      }
    }
    return failures;
  };
}

function timeLeftMs({ deadlineMs }: WriteCall): number {
  return Math.max(1, Math.ceil(deadlineMs - systemClock.monotonicMs()));
}

function restOf(call: WriteCall): WriteCall {
  // The retry of a call that has timed out may have been written already.
  call.signal.throwIfAborted();
  const { pulse, timeoutMs, deadlineMs } = call;
  if (!pulse?.hasNotedSince(deadlineMs - timeoutMs)) {
    return { ...call, timeoutMs: timeLeftMs(call) };
  }
  // The call is slow, but makes progress.
  pulse.note();
  return call;
}

/** The tag of a record in a RecordBatch. */
const recordTag = 0x12;

function copyOf(batch: BatchView, indexes: readonly number[]): BatchView {
  if (indexes.length === batch.count) return batch;
  const from = indexes[0]!, to = indexes.at(-1)! + 1;
  if (to - from === indexes.length && batch.runs) return batch.slice(from, to);
  const { starts, ends } = batch.records, out = new ByteWriter();
  for (const i of indexes) {
    const record = out.open(recordTag);
    out.range(batch.view, starts[i]!, ends[i]!);
    out.close(record);
  }
  return new BatchView(out.written);
}
