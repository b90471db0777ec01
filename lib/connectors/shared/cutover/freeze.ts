/** Makes the source refuse the application's writes, and opens it again if the switch fails. */
import { messageOf } from "../../../base/errors.ts";
import type { Move } from "./move.ts";
import type { News, Refusal } from "./schema_rounds.ts";

export class Freeze {
  /** The statement that opens the source. Empty unless the source may be frozen. */
  undo = "";
  readonly #move: Pick<Move, "freezing" | "setFrozen">;
  readonly #isWanted: boolean;
  #statement = "";
  #endsWithRun = false;

  constructor(move: Pick<Move, "freezing" | "setFrozen">, isWanted: boolean) {
    this.#move = move;
    this.#isWanted = isWanted;
  }

  /** Reports the freeze of an earlier run, and tests the rights for this one. */
  async *check(refusal: Refusal): News {
    const { undo, isFrozen, obstacles, warnings } = await this.#move.freezing();
    this.#statement = undo;
    if (isFrozen) yield this.#announce();
    if (!this.#isWanted) return;
    for (const warning of warnings) yield { warning };
    for (const each of obstacles) {
      yield { difference: { ...each, state: "obstacle" } };
    }
    if (obstacles.length > 0) {
      throw refusal(
        "the source cannot be frozen. Mend the obstacles. Or stop each writer yourself, and add --no-freeze",
      );
    }
  }

  /** The statement comes first, because the run can be killed at any time. */
  async *begin(): News {
    if (!this.#isWanted) return;
    if (!this.undo) yield this.#announce();
    yield { activity: "freezing the source" };
    await this.#move.setFrozen(true);
  }

  /** From now on a failure opens the source, also if an earlier run has frozen it. */
  endWithRun(): void {
    this.#endsWithRun = this.#isWanted;
  }

  /** The target may be the application's database from now on, so the source must stay frozen. */
  keep(): void {
    this.#endsWithRun = false;
  }

  /** Returns a warning if it had to open the source. */
  async end(): Promise<string | undefined> {
    if (!this.#endsWithRun || !this.undo) return undefined;
    this.keep();
    return await this.#move.setFrozen(false).then(
      () => "The source accepts writes again",
      (error) =>
        `The source stays frozen: ${
          messageOf(error)
        }. To open it, run there: ${this.undo}`,
    );
  }

  #announce(): { warning: string } {
    this.undo = this.#statement;
    return {
      warning: `The source is frozen. To open it, run there: ${this.undo}`,
    };
  }
}
