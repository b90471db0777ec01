/** Notices writes to the source: before the switch, during it, and after it. */
import { Code, type ConveyorError, messageOf } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import type { Seal, Snapshot } from "./move.ts";
import { changedNames } from "./names.ts";
import { listed } from "../mirror/name_list.ts";
import type { News, Refusal, SchemaSides } from "./schema_rounds.ts";

/** Time for which the source must get no write, before `cutover` begins the switch. */
const cutoverQuietMs = 2_000;
/** Such times that `cutover` tries, because a server can count a write late. Then it fails. */
const cutoverQuietTries = 3;

export interface WatchSides extends Pick<SchemaSides, "move" | "catchUp"> {
  readonly signal: AbortSignal;
  /** @default cutoverQuietMs */
  readonly quietMs?: number;
}

/** In a snapshot, the mirror's position stands for the rows that were not read. */
const mirrored = "the mirrored tables";
const markName = "switch";

export class SourceWatch {
  readonly #sides: WatchSides;
  readonly #refusal: Refusal;

  constructor(sides: WatchSides, refusal: Refusal) {
    this.#sides = sides;
    this.#refusal = refusal;
  }

  async *untilQuiet(): News {
    const { move, signal, quietMs = cutoverQuietMs } = this.#sides;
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
      if (tries === cutoverQuietTries) throw this.stillWritten(busy);
      before = now;
    }
  }

  /** With `only`, it reads the rows of just these copies. A write to another table moves the mirror. */
  async *snapshot(only: readonly string[] | undefined): News<Snapshot> {
    const { move, catchUp } = this.#sides;
    const snapshot = await move.snapshot(only);
    if (!only) return snapshot;
    for await (const { text } of catchUp()) yield { activity: text };
    return { ...snapshot, [mirrored]: (await move.ledger()).position };
  }

  /** It first stores a mark, by which `writtenSince` finds each later write. */
  async *requireUnchanged(
    before: Snapshot,
    only: readonly string[] | undefined,
  ): News {
    const { move } = this.#sides;
    await move.keepNote({ name: markName, text: await move.mark() });
    // A transaction that ends between the two looks is in the snapshot.
    const { writers } = await move.activity();
    const now = yield* this.snapshot(only);
    const busy = [...changedNames(before, now), ...writers];
    if (busy.length > 0) throw this.stillWritten(busy);
  }

  /** What was written since the seal. Undefined if only the mirror can tell, because the seal has no rows. */
  async since({ snapshot, isFinal }: Seal): Promise<string[] | undefined> {
    const { move } = this.#sides;
    if (!(mirrored in snapshot)) {
      return changedNames(snapshot, await move.snapshot());
    }
    if (!isFinal) return undefined;
    const now = { ...snapshot, ...await move.snapshot([]) };
    const written = await move.writtenSince((await move.note(markName))!);
    return [...new Set([...written, ...changedNames(snapshot, now)])];
  }

  stillWritten(busy: readonly string[]): ConveyorError {
    return this.#refusal(
      `the source is still written: ${listed(busy)}. The mirror goes on. ` +
        "Stop the application, and run this command again",
      Code.Unavailable,
    );
  }
}

/** The warning of `delete`, if the source was written after a switch. */
export async function lateWrites(move: SchemaSides["move"]): Promise<string[]> {
  const mark = await move.note(markName);
  if (!mark || !await move.sealed()) return [];
  return await move.writtenSince(mark).then(
    (names) => names.length > 0 ? [`The ${writtenAfter(names)}`] : [],
    (error) => [
      `Cannot tell if the source was written after the switch: ${
        messageOf(error)
      }`,
    ],
  );
}

export function writtenAfter(names: readonly string[]): string {
  return `source was written after the switch, and the target lacks these changes: ${
    listed(names)
  }`;
}
