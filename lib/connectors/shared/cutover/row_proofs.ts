/** Verifies the rows for `cutover`: all at the switch, or before it, with a proof that the target stores. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { CutoverWork } from "../../../../proto/messages/router.ts";
import { systemClock } from "../../../base/clock.ts";
import { Code, type ConveyorError } from "../../../base/errors.ts";
import type { RowKey } from "../contract/inspection.ts";
import type { Move } from "./move.ts";
import { rowNumberName } from "../../../core/records/table_change.ts";
import {
  checkRows,
  type MirrorParts,
  nameOf,
} from "../mirror/verify/mirror_check.ts";
import { listed } from "../mirror/name_list.ts";
import {
  type Basis,
  breachOf,
  doubtedTables,
  type Proof,
  type Standing,
  voidingOf,
  writtenTables,
} from "./proof.ts";
import type { News, Refusal } from "./schema_rounds.ts";
import { shellWord } from "../../../base/option_words.ts";

/** Says whether the target may have a guard. */
export interface GuardNote {
  isSet(): Promise<boolean>;
  set(value: boolean): Promise<void>;
}

export interface ProofSides {
  readonly move: Pick<
    Move,
    "note" | "keepNote" | "ledger" | "guard" | "guarded"
  >;
  readonly guardNote: GuardNote;
  readonly mirror: MirrorParts;
  /** Changes with each version of the pipeline. */
  readonly pipeline: string;
  /** Describes a gap at which the pipeline waits. */
  readonly gap?: string | undefined;
}

export interface Verified {
  readonly tables: number;
  readonly rows: bigint;
  /** The tables that have a wrong or a busy row. */
  readonly wrong: readonly string[];
}

const name = "proof";

export class RowProofs {
  readonly #sides: ProofSides;
  readonly #pipelineId: string;
  readonly #refusal: Refusal;

  constructor(sides: ProofSides, pipelineId: string, refusal: Refusal) {
    this.#sides = sides;
    this.#pipelineId = pipelineId;
    this.#refusal = refusal;
  }

  /** Verifies all rows while they are written. The mirror must have caught up. */
  async *prove(): News<Standing> {
    const { move, mirror } = this.#sides;
    // The basis leaves out later tables. It also leaves out keyless tables, because each change copies them again.
    const names = new Set(
      (await mirror.tables()).filter(({ key }) => key[0] !== rowNumberName).map(
        nameOf,
      ),
    );
    await this.#sides.guardNote.set(true);
    await move.guard();
    const guard = await move.guarded();
    const basis = await this.#basis(), atMs = systemClock.nowMs();
    yield { activity: "verifying the rows" };
    const found = [...yield* checkRows(mirror)];
    const wrong = found.filter(([, { wrong }]) => wrong > 0);
    if (wrong.length > 0) {
      await move.keepNote({ name, text: "" });
      throw this.wrongRows(wrong.map(([table]) => nameOf(table)));
    }
    const tables = found.flatMap(([table, { counts, busy }]) =>
      busy && names.has(nameOf(table))
        ? { name: nameOf(table), rows: counts.rows - counts.busy, busy }
        : []
    );
    const text = JSON.stringify(
      { ...basis, atMs, tables, guard } satisfies Proof,
    );
    await move.keepNote({ name, text });
    return await this.required();
  }

  /** The stored proof. Throws if there is none, or if it is void. */
  async required(): Promise<Standing> {
    const { move, gap } = this.#sides, text = await move.note(name);
    const wayOut = `While the application runs, run: conveyor cutover ${
      shellWord(this.#pipelineId)
    } --prepare --verify before`;
    if (!text) throw this.#refusal(`its rows have no proof. ${wayOut}`);
    const proof: Proof = JSON.parse(text), guardNow = await move.guarded();
    const reason = gap
      ? `the mirror waits. ${gap}`
      : voidingOf(proof, await this.#basis()) ??
        breachOf(proof.guard, guardNow);
    const names = proof.tables.map(({ name }) => name);
    const doubted = doubtedTables(names, proof.guard, guardNow);
    if (!reason) return { ...proof, guardNow, doubted };
    const at = new Date(proof.atMs).toISOString();
    throw this.#refusal(
      `the proof of ${at} is void, because ${reason}. ` +
        (proof.guard ? "Its triggers stay until a switch or a delete. " : "") +
        wayOut,
    );
  }

  /** The error if others have written to the target since `proof` was read. */
  async disturbance(proof: Standing): Promise<ConveyorError | undefined> {
    const now = await this.#sides.move.guarded();
    const written = listed(writtenTables(proof.guardNow, now));
    const reason = written
      ? `others write to the target: ${written}`
      : breachOf(proof.guardNow, now);
    return reason === undefined ? reason : this.#refusal(
      `${reason}. The mirror goes on. Stop these writers, and run this command again`,
      Code.Unavailable,
    );
  }

  /** Verifies the rows that the proof lacks. Without a proof, these are all. */
  async *verify(proof: Standing | undefined): News<Verified> {
    yield { activity: "verifying the rows" };
    const busy = busyRows(proof);
    const found = [...yield* checkRows(this.#sides.mirror, busy)];
    const rows = found.map(([table, { counts }]) =>
      busy.get(nameOf(table))?.length ?? counts.rows
    );
    return {
      tables: found.filter(([it]) => busy.get(nameOf(it))?.length !== 0).length,
      rows: BigInt(rows.reduce((sum, count) => sum + count, 0)),
      wrong: found.filter(([, { wrong, counts }]) => wrong + counts.busy > 0)
        .map(([table]) => nameOf(table)),
    };
  }

  /** The tables that the switch must verify whole. */
  async unproven(proof: Standing): Promise<MessageInit<CutoverWork>[]> {
    const proven = busyRows(proof);
    return (await this.#sides.mirror.tables())
      .filter((table) => !proven.has(nameOf(table)))
      .map((table) => ({
        action: "verify",
        name: nameOf(table),
        rows: BigInt(Math.round(table.rowsEstimated)),
      }));
  }

  wrongRows(tables: readonly string[]): ConveyorError {
    return this.#refusal(
      `the target has wrong rows in ${listed(tables)}. ` +
        `To mend them, run: conveyor verify ${
          shellWord(this.#pipelineId)
        } --repair`,
    );
  }

  async #basis(): Promise<Basis> {
    const { copies, shapes } = await this.#sides.move.ledger();
    return { pipeline: this.#sides.pipeline, copies, shapes };
  }
}

/** It has each table whose proof still holds. */
function busyRows(proof: Standing | undefined): Map<string, readonly RowKey[]> {
  const busy = new Map(proof?.tables.map(({ name, busy }) => [name, busy]));
  for (const name of proof?.doubted ?? []) busy.delete(name);
  return busy;
}
