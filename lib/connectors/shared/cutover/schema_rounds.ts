/**
 * Compares the schemas of source and target, and mends the target until they are equal. Only a new
 * comparison proves that, because the mirror and the application's migrations go on meanwhile.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { CutoverResponse } from "../../../../proto/messages/router.ts";
import { Code, ConveyorError, hasCode } from "../../../base/errors.ts";
import { mergedRelated } from "../../../base/related.ts";
import type {
  Comparison,
  Difference,
  Fitness,
  MirroredTable,
  Move,
  Obstacle,
} from "./move.ts";
import type { StoredWait } from "../mirror/copy_report.ts";
import type { Activity } from "../mirror/verify/comparison.ts";

/** Times that `cutover` compares the schemas and mends them. Then it fails with what still differs. */
const cutoverRoundsMax = 8;
/** `cutover` also gives up after this many rounds in which the target has refused every statement. */
const cutoverVainRoundsMax = 2;

export type News<Result = void> = AsyncGenerator<
  MessageInit<CutoverResponse>,
  Result
>;

export interface SchemaSides {
  readonly move: Omit<Move, "close">;
  /** Waits until the mirror has all that the source has now. */
  catchUp(): AsyncIterable<Activity>;
  /** The tables that the mirror skips. */
  waits(): Promise<readonly StoredWait[]>;
  tables(): Promise<readonly MirroredTable[]>;
}

export type Refusal = (reason: string, code?: Code) => ConveyorError;

export class SchemaRounds {
  /** The differences that were mended. */
  changes = 0;
  /** Known after the rehearsal. */
  fitness: Fitness | undefined;
  readonly #sides: SchemaSides;
  readonly #isPartial: boolean;
  readonly #refusal: Refusal;
  readonly #warned = new Set<string>();
  #isRehearsed = false;

  /** With `isPartial`, data that the pipeline does not bring is only a warning. */
  constructor(sides: SchemaSides, isPartial: boolean, refusal: Refusal) {
    this.#sides = sides;
    this.#isPartial = isPartial;
    this.#refusal = refusal;
  }

  async *list(): News<Comparison> {
    const comparison = yield* this.#compare();
    const isReady = comparison.obstacles.length === 0 &&
      comparison.differences.every(({ isLate }) => isLate);
    yield* this.#obstacles(
      isReady ? yield* this.#rehearsed(comparison) : comparison,
    );
    if (!isReady) {
      const obstacles = await this.#sides.move.foresee();
      yield* this.#obstacles({ ...comparison, obstacles, omissions: [] });
    }
    yield* reportedLate(comparison);
    for (const each of comparison.differences) yield reported(each);
    for (const gift of this.fitness?.gifts ?? []) {
      yield reported({ ...gift, state: "missing", isLate: true });
    }
    return comparison;
  }

  /** Returns the last comparison. With `mustBeEqual`, it has only late differences. */
  async *mend(mustBeEqual: boolean): News<Comparison> {
    const errors = new Map<string, string>();
    for (let round = 1, vain = 0;; round++) {
      const comparison = yield* this.#compare(round === 1);
      yield* this.#requireNoObstacle(comparison);
      const due = comparison.differences.filter(({ isLate }) => !isLate);
      if (due.length === 0) {
        const { lateObstacles: obstacles = [] } = comparison;
        yield* this.#requireNoObstacle({ ...comparison, obstacles });
        yield* this.#requireNoObstacle(yield* this.#rehearsed(comparison));
        return comparison;
      }
      if (round > cutoverRoundsMax || vain === cutoverVainRoundsMax) {
        if (!mustBeEqual) return comparison;
        for (const each of due) yield reported(each, errors.get(each.object));
        throw this.#refusal(
          `the schema of the target still differs. Mend the causes above, or name such objects with --leave-out, and run this command again`,
        );
      }
      const before = this.changes;
      for (const [index, { object }] of due.entries()) {
        yield { activity: `schema, ${index + 1} of ${due.length}: ${object}` };
        try {
          yield* this.#warn(await this.#sides.move.mend(index));
          this.changes++;
        } catch (error) {
          if (!hasCode(error, Code.Aborted)) throw error;
          errors.set(object, error.message);
        }
      }
      if (this.changes === before) vain++;
    }
  }

  /** Without `tables`, it takes all. */
  async *analyze(tables?: readonly string[]): News {
    yield { activity: "gathering statistics" };
    yield* this.#warn(await this.#sides.move.analyze(tables));
  }

  /** Follows the switch, and begins with missing statistics. A key that fails stays for the next run. */
  async *validate(): News {
    const { move } = this.#sides, keys = await move.unvalidated();
    const tables = await move.unanalyzed();
    if (keys.length + tables.length === 0) return;
    yield { activity: "the application can start at the target now" };
    if (tables.length > 0) yield* this.analyze(tables);
    for (const [index, key] of keys.entries()) {
      yield { activity: `validating ${index + 1} of ${keys.length}: ${key}` };
      const failed = await move.validate(key);
      if (!failed) continue;
      const reason = `${failed.reason}\n` +
        "The application can run, and the key holds for new rows. Mend that at the target, and run this command again";
      yield { difference: { object: key, state: "not valid", reason } };
    }
  }

  /** Adds what the switch would meet. Once is enough for a run. */
  async *#rehearsed(comparison: Comparison): News<Comparison> {
    if (this.#isRehearsed) return comparison;
    this.#isRehearsed = true;
    yield { activity: "rehearsing the switch" };
    const obstacles = await this.#sides.move.rehearse();
    this.fitness = await this.#sides.move.fitness();
    yield* this.#warn(this.fitness.warnings);
    return { ...comparison, obstacles };
  }

  /** Unless it `waits`, the mirror catches up only after a migration. */
  async *#compare(waits = true): News<Comparison> {
    const { move, catchUp, tables } = this.#sides;
    for (let round = 0; round < cutoverRoundsMax; round++) {
      if (waits || round > 0) {
        await move.survey();
        for await (const { text } of catchUp()) yield { activity: text };
        const [wait] = await this.#sides.waits();
        if (wait?.isBlocked) {
          // The wait names only the first row that the target refuses.
          yield* reportedLate(await move.compare(await tables()));
          throw this.#refusal(
            `table ${wait.schema}.${wait.name} waits for ${wait.waitsFor}`,
          );
        }
        if (wait) continue;
      }
      yield { activity: "comparing the schemas" };
      const comparison = await move.compare(await tables());
      if (!comparison) continue;
      const omissions = this.#isPartial ? comparison.omissions : [];
      yield* this.#warn([
        ...comparison.warnings,
        ...omissions.map(({ object, reason }) =>
          `Left out: ${object}. ${reason}`
        ),
      ]);
      return comparison;
    }
    throw this.#refusal(
      "the schema of the source keeps changing, or the mirror has not followed it. Run this command again after the migration",
      Code.Unavailable,
    );
  }

  async *#requireNoObstacle(comparison: Comparison): News {
    yield* this.#obstacles(comparison);
    if (comparison.obstacles.length > 0) {
      const { code, message } = this.#refusal(
        "an operator must first mend the obstacles",
      );
      const related = comparison.obstacles.flatMap((it) => it.related ?? []);
      throw new ConveyorError(code, message, {
        related: mergedRelated(related),
      });
    }
    if (comparison.omissions.length > 0 && !this.#isPartial) {
      throw this.#refusal(
        "the target would lack data of the source. Add it to the pipeline, or go on without it with --partial. If other applications go on writing to the source, also add --no-freeze",
      );
    }
  }

  *#obstacles(
    { obstacles, omissions }: Comparison,
  ): Generator<MessageInit<CutoverResponse>> {
    const report = (state: string) => (obstacle: Obstacle) => ({
      difference: { ...obstacle, state },
    });
    yield* obstacles.map(report("obstacle"));
    if (!this.#isPartial) yield* omissions.map(report("left out"));
  }

  *#warn(warnings: readonly string[]): Generator<MessageInit<CutoverResponse>> {
    for (const warning of warnings) {
      if (!this.#warned.has(warning)) yield { warning };
      this.#warned.add(warning);
    }
  }
}

function reportedLate(
  comparison: Comparison | undefined,
): MessageInit<CutoverResponse>[] {
  return (comparison?.lateObstacles ?? [])
    .map((obstacle) => ({ difference: { ...obstacle, state: "obstacle" } }));
}

function reported(
  { isLate, ...difference }: Difference,
  reason = "",
): MessageInit<CutoverResponse> {
  return { difference: { ...difference, atSwitch: isLate, reason } };
}
