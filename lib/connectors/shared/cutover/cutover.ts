/**
 * The steps of `cutover`. Only the target keeps state: each run looks at both databases and does what is
 * left, so a run can be killed at any point.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  CutoverRequest,
  CutoverResponse,
  CutoverResult,
} from "../../../../proto/messages/router.ts";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import { timestampOf } from "../../../base/wire_time.ts";
import type { Comparison, Seal } from "./move.ts";
import { verifyPollMs } from "../mirror/limits.ts";
import { listed } from "../mirror/name_list.ts";
import { Freeze } from "./freeze.ts";
import { isGuarded, type Standing } from "./proof.ts";
import { type ProofSides, RowProofs } from "./row_proofs.ts";
import { type News, SchemaRounds, type SchemaSides } from "./schema_rounds.ts";
import { SourceWatch, type WatchSides, writtenAfter } from "./source_watch.ts";
import { shellWord } from "../../../base/option_words.ts";

/** Time that `cutover` waits for another run to end, which may have been killed. Then it fails. */
const cutoverLockMs = 10_000;

export interface CutoverParts
  extends SchemaSides, WatchSides, Omit<ProofSides, "move"> {
  readonly isEnabled: boolean;
  setEnabled(enabled: boolean): Promise<void>;
  /** Removes what the pipeline has created on its servers. Returns warnings, or throws. */
  release(): Promise<readonly string[]>;
}

type Result = MessageInit<CutoverResult>;

export async function* cutover(
  parts: CutoverParts,
  request: CutoverRequest,
): AsyncGenerator<MessageInit<CutoverResponse>> {
  const freeze = new Freeze(parts.move, request.freeze);
  try {
    const run = new Cutover(parts, request, freeze);
    const result = yield* run.run(), { appRoles } = run;
    yield { result: { ...result, appRoles, undoFreeze: freeze.undo } };
  } catch (error) {
    const warning = await freeze.end();
    if (warning) yield { warning };
    throw error;
  } finally {
    // The caller may have left.
    await freeze.end();
  }
}

class Cutover {
  readonly #parts: CutoverParts;
  readonly #request: CutoverRequest;
  readonly #freeze: Freeze;
  readonly #schema: SchemaRounds;
  readonly #proofs: RowProofs;
  readonly #watch: SourceWatch;

  constructor(parts: CutoverParts, request: CutoverRequest, freeze: Freeze) {
    this.#parts = parts;
    this.#request = request;
    this.#freeze = freeze;
    this.#schema = new SchemaRounds(parts, request.partial, this.#refusal);
    this.#proofs = new RowProofs(parts, request.pipelineId, this.#refusal);
    this.#watch = new SourceWatch(parts, this.#refusal);
  }

  get appRoles(): string[] {
    return [...this.#schema.fitness?.roles ?? []];
  }

  async *run(): News<Result> {
    const { move, isEnabled } = this.#parts, schema = this.#schema;
    const { pipelineId, check, prepare, verify } = this.#request;
    if (!check) yield* this.#lock();
    const seal = await move.sealed();
    if (seal?.isFinal && (check || prepare)) return { phase: "switched" };
    // The source may be gone.
    if (seal?.isFinal) yield* schema.validate();
    yield* this.#freeze.check(this.#refusal);
    // The freeze of a finished switch guards the application at the target.
    const isGuard = seal?.isFinal && this.#freeze.undo;
    if (!check && !prepare && !isGuard) this.#freeze.endWithRun();
    if (seal) {
      if (yield* this.#resume(seal)) return { phase: "switched" };
    } else if (!isEnabled) {
      throw this.#refusal(
        `it is disabled. Run: conveyor enable ${shellWord(pipelineId)}`,
      );
    }
    if (prepare && !check) {
      const comparison = yield* schema.mend(true), { changes } = schema;
      yield* schema.analyze();
      const proof = verify === "before"
        ? yield* this.#proofs.prove()
        : undefined;
      yield* proofWarnings(proof);
      const ahead = await this.#ahead(comparison, proof);
      return { phase: "prepared", changes, ...ahead };
    }
    // A void proof is refused before the wait for a long copy.
    yield* proofWarnings(await this.#proof());
    if (!check) return yield* this.#switch();
    const comparison = yield* schema.list();
    const ahead = await this.#ahead(comparison, await this.#proof());
    return { phase: "checked", ...ahead };
  }

  /** Returns true if the earlier switch holds. Otherwise the mirror goes on. */
  async *#resume(seal: Seal): News<boolean> {
    const { pipelineId, check, prepare } = this.#request;
    if (check) {
      throw this.#refusal(
        `its switch was interrupted. Run: conveyor cutover ${
          shellWord(pipelineId)
        }`,
      );
    }
    if (!prepare) {
      yield* this.#freeze.begin();
      yield { activity: "looking for writes since the switch" };
      const changed = await this.#watch.since(seal);
      if (changed?.length === 0) {
        yield* this.#release();
        if (!seal.isFinal) yield* this.#schema.validate();
        return true;
      }
      if (seal.isFinal) throw this.#refusal(`the ${writtenAfter(changed!)}`);
    }
    await this.#parts.setEnabled(true);
    await this.#parts.move.unseal();
    return false;
  }

  async *#switch(): News<Result> {
    const { move } = this.#parts, schema = this.#schema, watch = this.#watch;
    // A foreign key can fail while changes flow, so the second round tries again.
    const first = yield* schema.mend(false);
    const only = await this.#proof() && first.copies;
    yield* this.#freeze.begin();
    yield* watch.untilQuiet();
    const before = yield* watch.snapshot(only);
    const { copies, views, differences } = yield* schema.mend(true);
    const unwatched = copies.filter((name) => only && !only.includes(name));
    if (unwatched.length > 0) throw watch.stillWritten(unwatched);
    for (const name of copies) {
      yield { activity: `copying ${name}` };
      for (const warning of await move.copy(name)) yield { warning };
    }
    const proof = await this.#proof();
    const { wrong, ...verified } = yield* this.#proofs.verify(proof);
    for (const name of wrong.length > 0 ? [] : views) {
      yield { activity: `refreshing ${name}` };
      await move.refresh(name);
    }
    yield* watch.requireUnchanged(before, only);
    if (wrong.length > 0) throw this.#proofs.wrongRows(wrong);
    yield { activity: "setting the sequences" };
    const sequences = await move.seal(before);
    const disturbance = proof && await this.#proofs.disturbance(proof);
    if (disturbance) {
      await move.unseal();
      throw disturbance;
    }
    yield* this.#release();
    yield* schema.validate();
    const changes = schema.changes + differences.length;
    const counts = { changes, sequences, views: views.length, ...verified };
    return { phase: "switched", copies, ...counts, ...proven(proof) };
  }

  /** Undefined unless the rows are verified before the switch. */
  async #proof(): Promise<Standing | undefined> {
    if (this.#request.verify !== "before") return undefined;
    return await this.#proofs.required();
  }

  /** What is proven, and the work that is left for the downtime. */
  async #ahead(
    { copies, views }: Comparison,
    proof?: Standing,
  ): Promise<Result> {
    const names = [...copies, ...views];
    const sizes = await this.#parts.move.sizes(names);
    const work = names.map((name, n) => ({
      action: n < copies.length ? "copy" : "refresh",
      name,
      bytes: BigInt(sizes[n]!),
    }));
    const unproven = proof ? await this.#proofs.unproven(proof) : [];
    return { downtime: [...work, ...unproven], ...proven(proof) };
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

  async *#release(): News {
    yield { activity: "stopping the pipeline" };
    await this.#parts.setEnabled(false);
    this.#freeze.keep();
    for (const warning of await this.#parts.release()) yield { warning };
    await this.#parts.move.finish();
    const { move, guardNote } = this.#parts;
    const warnings = await move.unguard(await guardNote.isSet());
    for (const warning of warnings) yield { warning };
    if (warnings.length === 0) await guardNote.set(false);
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

function proofWarnings(
  proof: Standing | undefined,
): MessageInit<CutoverResponse>[] {
  const { guard, doubted = [] } = proof ?? {};
  const whyOf = (name: string) =>
    !guard
      ? "the stored proof has no guard, so it notices no write to the target"
      : isGuarded(guard.tables[name])
      ? "others may have written them at the target since the proof"
      : "they get no guard until the mirror's user owns them at the target, and no subscription fills them";
  return Array.from(Map.groupBy(doubted, whyOf), ([why, names]) => ({
    warning:
      `The switch verifies these tables whole, because ${why}: ${
        listed(names)
      }. ` +
      "For a shorter downtime, run --prepare --verify before again",
  }));
}

function proven(proof: Standing | undefined): Result {
  if (!proof) return {};
  const { atMs, tables, guard, guardNow, doubted } = proof;
  return {
    ...guard && {
      sinceProof: {
        changedRows: BigInt(
          Math.max(0, guardNow.changedRows - guard.changedRows),
        ),
        doubted: [...doubted],
      },
    },
    proof: {
      provenAt: timestampOf(atMs),
      tables: tables.length,
      rows: BigInt(tables.reduce((sum, { rows }) => sum + rows, 0)),
      busy: tables.reduce((sum, { busy }) => sum + busy.length, 0),
    },
  };
}
