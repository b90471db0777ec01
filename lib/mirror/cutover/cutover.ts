/**
 * The steps of `cutover`. It keeps no state but the seal at the target: each run looks at both databases
 * and does what is left, so a run can be killed at any point.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type {
  CutoverRequest,
  CutoverResponse,
  VerifyResponse,
} from "../../../proto/messages/router.ts";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import type { Snapshot } from "../../connector/move.ts";
import {
  cutoverLockMs,
  cutoverQuietMs,
  cutoverQuietTries,
  verifyPollMs,
} from "../limits.ts";
import { changedNames, listed } from "./names.ts";
import { type News, SchemaRounds, type SchemaSides } from "./schema_rounds.ts";

export interface CutoverParts extends SchemaSides {
  readonly signal: AbortSignal;
  readonly isEnabled: boolean;
  verify(): AsyncIterable<MessageInit<VerifyResponse>>;
  setEnabled(enabled: boolean): Promise<void>;
  /** Removes what the pipeline has created on its servers. Returns warnings, or throws. */
  release(): Promise<readonly string[]>;
  /** @default cutoverQuietMs */
  readonly quietMs?: number;
}

export async function* cutover(
  parts: CutoverParts,
  request: CutoverRequest,
): AsyncGenerator<MessageInit<CutoverResponse>> {
  yield* new Cutover(parts, request).run();
}

class Cutover {
  readonly #parts: CutoverParts;
  readonly #request: CutoverRequest;
  readonly #schema: SchemaRounds;

  constructor(parts: CutoverParts, request: CutoverRequest) {
    this.#parts = parts;
    this.#request = request;
    this.#schema = new SchemaRounds(parts, request.partial, this.#refusal);
  }

  async *run(): News {
    const { move, isEnabled } = this.#parts, schema = this.#schema;
    const { pipelineId, check, prepare } = this.#request;
    if (!check) yield* this.#lock();
    const seal = await move.sealed();
    if (seal && (check || prepare) && seal.isFinal) {
      return yield { result: { phase: "switched" } };
    }
    // The source may be gone.
    if (seal?.isFinal) yield* schema.validate();
    if (seal && check) {
      throw this.#refusal(
        `its switch was interrupted. Run: conveyor cutover ${pipelineId}`,
      );
    }
    if (seal) {
      yield { activity: "looking for writes since the switch" };
      const changed = changedNames(seal.snapshot, await move.snapshot());
      if (changed.length === 0 && !prepare) {
        yield* this.#release();
        if (!seal.isFinal) yield* schema.validate();
        return yield { result: { phase: "switched" } };
      }
      if (seal.isFinal) {
        throw this.#refusal(
          `the source was written after the switch, and the target lacks these changes: ${
            listed(changed)
          }`,
        );
      }
      await this.#parts.setEnabled(true);
      await move.unseal();
    } else if (!isEnabled) {
      throw this.#refusal(`it is disabled. Run: conveyor enable ${pipelineId}`);
    }
    if (check) {
      yield* schema.list();
      return yield { result: { phase: "checked" } };
    }
    // A foreign key can fail while changes flow, so the switch tries again.
    yield* schema.mend(prepare);
    if (!prepare) return yield* this.#switch();
    yield { result: { phase: "prepared", changes: schema.changes } };
  }

  async *#switch(): News {
    const { move } = this.#parts, schema = this.#schema;
    yield* this.#untilQuiet();
    const before = await move.snapshot();
    const { copies, views, differences } = yield* schema.mend(true);
    for (const name of copies) {
      yield { activity: `copying ${name}` };
      for (const warning of await move.copy(name)) yield { warning };
    }
    const verified = yield* this.#verify(before);
    for (const name of views) {
      yield { activity: `refreshing ${name}` };
      await move.refresh(name);
    }
    await this.#requireUnchanged(before);
    yield { activity: "setting the sequences" };
    const sequences = await move.seal(before);
    yield* this.#release();
    yield* schema.validate();
    const changes = schema.changes + differences.length;
    const counts = { changes, sequences, views: views.length, ...verified };
    yield { result: { phase: "switched", copies, ...counts } };
  }

  async *#lock(): News {
    const { move, signal } = this.#parts;
    const endMs = systemClock.monotonicMs() + cutoverLockMs;
    for (let holder; (holder = await move.lock());) {
      if (systemClock.monotonicMs() >= endMs) {
        throw this.#refusal(`${holder} runs already`, Code.Unavailable);
      }
      yield { activity: `waiting for the end of ${holder}` };
      await pause(verifyPollMs, signal);
    }
  }

  async *#untilQuiet(): News {
    const { move, signal, quietMs = cutoverQuietMs } = this.#parts;
    yield { activity: "confirming that the writes have stopped" };
    let before = await move.activity();
    for (let tries = 1;; tries++) {
      await pause(quietMs, signal);
      const now = await move.activity();
      const busy = [...changedNames(before.counts, now.counts), ...now.writers];
      if (busy.length === 0 && now.users.length > 0) {
        yield {
          warning:
            `These users are still connected to the source, and must not write again: ${
              listed(now.users)
            }`,
        };
      }
      if (busy.length === 0) return;
      if (tries === cutoverQuietTries) throw this.#stillWritten(busy);
      before = now;
    }
  }

  async #requireUnchanged(before: Snapshot): Promise<void> {
    const { move } = this.#parts;
    // A transaction that ends between the two looks is in the snapshot.
    const { writers } = await move.activity();
    const busy = [...changedNames(before, await move.snapshot()), ...writers];
    if (busy.length > 0) throw this.#stillWritten(busy);
  }

  async *#verify(before: Snapshot): News<{ tables: number; rows: bigint }> {
    const wrong: string[] = [];
    let tables = 0, rows = 0n;
    yield { activity: "verifying the rows" };
    for await (const news of this.#parts.verify()) {
      if (news.activity) yield { activity: news.activity };
      for (const table of news.tables ?? []) {
        tables++;
        rows += table.rows ?? 0n;
        if (table.wrong || table.busy) wrong.push(table.name!);
      }
    }
    if (wrong.length === 0) return { tables, rows };
    await this.#requireUnchanged(before);
    throw this.#refusal(
      `the target has wrong rows in ${listed(wrong)}. ` +
        `To mend them, run: conveyor verify ${this.#request.pipelineId} --repair`,
    );
  }

  async *#release(): News {
    yield { activity: "stopping the pipeline" };
    await this.#parts.setEnabled(false);
    for (const warning of await this.#parts.release()) yield { warning };
    await this.#parts.move.finish();
  }

  #stillWritten(busy: readonly string[]): ConveyorError {
    return this.#refusal(
      `the source is still written: ${listed(busy)}. The mirror goes on. ` +
        "Stop the application, and run this command again",
      Code.Unavailable,
    );
  }

  readonly #refusal = (
    reason: string,
    code: Code = Code.FailedPrecondition,
  ): ConveyorError =>
    new ConveyorError(
      code,
      `Cannot cut over pipeline ${quote(this.#request.pipelineId)}: ${reason}`,
    );
}
