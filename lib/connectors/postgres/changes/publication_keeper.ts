/**
 * Keeps the publication of a running source in line with its tables. A publication holds a table by
 * its id, so it does not follow a migration that replaces the table, and it gets no new child table.
 * The server sends no change from before a table was added, so each addition is a gap,
 * unless the source copies the table.
 */
import { systemClock } from "../../../base/clock.ts";
import { Code, hasCode, messageOf } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import {
  endLeftOutData,
  noteLeftOutData,
} from "../../../base/left_out_data.ts";
import { pause } from "../../../base/pause.ts";
import { pollMs } from "../../../base/poll.ts";
import type { Connections } from "../../shared/connection/pool.ts";
import type { ReadGap, StageMemory } from "../../shared/contract/contract.ts";
import { listed } from "../../shared/mirror/name_list.ts";
import { serverFault, type Sql, textParameter } from "../database.ts";
import type { SourceOptions } from "../definition.ts";
import { postgresSetupTimeoutMs, postgresTablesCheckShare } from "../limits.ts";
import type { PooledClient } from "../pool.ts";
import {
  lockTimeoutSql,
  planPublication,
  type PublicationPlan,
} from "./publication.ts";

/** Pause between two checks of a source's tables. A new table misses the changes of this time. */
const postgresTablesCheckMs = 5_000;
/** The stored list of a publication's tables, which must fit a checkpoint. A longer one is not stored, with a warning. */
const postgresNoteCharsMax = 300_000;

/** The last check of a user's publication, as the cluster stores it. Later versions must read this form. */
interface Seen {
  readonly publication: string;
  readonly tables: readonly string[];
  readonly entries: readonly (readonly [table: number, entry: number])[];
}

export class PublicationKeeper {
  /** The columns of each primary key, by the id of its table. New tables appear here. */
  readonly primaryKeys: Map<number, readonly string[]> = new Map();
  /** As in the plan of the last check. */
  leftOut: PublicationPlan["leftOut"];
  /** Stores a gap, and hands it to the present read. */
  report: (gap: ReadGap) => Promise<void> = () => Promise.resolve();
  readonly #options: SourceOptions;
  readonly #slot: string;
  readonly #log: Log;
  /** The findings of the last check, which are not logged again. */
  #logged: ReadonlySet<string> = new Set();
  /** The tables of the last check. */
  #tables: readonly string[] = [];
  /** The id of each table's entry in the publication at the last check, by the id of the table. */
  #entries: ReadonlyMap<number, number> = new Map();
  /** Changes when the publication is complete, so that a table can have a further gap later. */
  #round: string = crypto.randomUUID();
  #memory: StageMemory | undefined;
  #noted = "";
  /** The tables that the open problem names. */
  #omitted = "";

  constructor(options: SourceOptions, slot: string, log: Log) {
    this.#options = options;
    this.#slot = slot;
    this.#log = log;
  }

  /** Loads the last check of a user's publication, which can change while the source is stopped. */
  async resume(memory: StageMemory | undefined): Promise<void> {
    if (!memory || this.#options.tables) return;
    this.#memory = memory;
    this.#noted = await memory.load("note") ?? "";
    const seen: Seen | undefined = this.#noted
      ? JSON.parse(this.#noted)
      : undefined;
    if (!seen || seen.publication !== this.#options.publication) return;
    this.#tables = seen.tables;
    this.#entries = new Map(seen.entries);
  }

  /** Carries out the plan, and logs what is new in it. */
  async follow(
    sql: Sql,
    plan: PublicationPlan,
    hasSlot: boolean,
  ): Promise<void> {
    const publication = this.#options.publication ?? this.#slot;
    // The keys come first, because changes of an added table can arrive at once.
    await this.#loadKeys(sql);
    if (!plan.tables) return;
    // Nothing shows the gap after the tables are added, so it is stored first.
    if (hasSlot && plan.added.length > 0 && !this.#options.existing_rows) {
      await this.#gap(
        `Tables were missing from the publication: changes of ${
          plan.added.join(", ")
        } are not read until the source has added them to "${publication}"`,
      );
    }
    const failures = await this.#run(sql, plan);
    const left = new Set(this.#tables).difference(new Set(plan.tables));
    if (!this.#options.tables && left.size > 0) {
      await this.#reportLeft(sql, [...left], publication);
    }
    await this.#reportReturned(sql, publication, plan.added);
    if (failures.length === 0) this.#round = crypto.randomUUID();
    this.#tables = plan.tables;
    this.leftOut = plan.leftOut;
    // A mirror reports these tables with its others.
    if (!this.#options.existing_rows) this.#noteLeftOut();
    await this.#remember(publication);
    const faults = [...failures, ...plan.refusals, ...plan.hazards];
    const findings = new Set([...faults, ...plan.warnings]);
    for (const finding of findings.difference(this.#logged)) {
      this.#log[faults.includes(finding) ? "error" : "warn"](finding);
    }
    this.#logged = findings;
  }

  /** Checks the tables until `signal` aborts. Rejects if the publication is gone. */
  async watch(
    connections: Connections<PooledClient>,
    signal: AbortSignal,
  ): Promise<void> {
    const call = { timeoutMs: postgresSetupTimeoutMs, signal };
    for (let tookMs = 0, hasFailed = false;;) {
      const shareMs = tookMs / postgresTablesCheckShare;
      await pause(Math.max(pollMs(postgresTablesCheckMs), shareMs), signal);
      if (signal.aborted) return;
      const startMs = systemClock.monotonicMs();
      try {
        await connections.use(({ sql }) => this.#check(sql), call);
        tookMs = systemClock.monotonicMs() - startMs;
        hasFailed = false;
      } catch (error) {
        if (signal.aborted) return;
        if (isMisfit(error)) throw error;
        // The stream may be healthy, as when the server has no free connection.
        if (!hasFailed) {
          this.#log.warn("Cannot check the tables of the publication", {
            reason: messageOf(error),
          });
        }
        hasFailed = true;
      }
    }
  }

  #noteLeftOut(): void {
    const kind = "unpublished_tables";
    const tables = listed([...this.leftOut?.keys() ?? []].sort());
    if (this.#omitted && tables !== this.#omitted) {
      endLeftOutData(this.#log, kind);
    }
    if (tables) noteLeftOutData(this.#log, kind, { tables });
    this.#omitted = tables;
  }

  async #remember(publication: string): Promise<void> {
    if (!this.#memory) return;
    const seen: Seen = {
      publication,
      tables: this.#tables.toSorted(),
      entries: [...this.#entries].sort(([a], [b]) => a - b),
    };
    const text = JSON.stringify(seen);
    if (text === this.#noted) return;
    const fits = text.length <= postgresNoteCharsMax;
    await this.#memory.save("note", fits ? text : "");
    this.#noted = text;
    if (fits) return;
    this.#log.warn(
      "Publication has too many tables to remember: a table that leaves it while the source is stopped is not reported",
      { publication, tables: this.#tables.length },
    );
  }

  /** Reports a gap if a table's name still exists. A dropped table has no further changes, so it only gets a warning. */
  async #reportLeft(
    sql: Sql,
    left: readonly string[],
    publication: string,
  ): Promise<void> {
    const existing = await sql<{ name: string }[]>`
      select name from json_array_elements_text(${
        JSON.stringify(left)
      }::text::json) name where to_regclass(name) is not null`;
    if (existing.length > 0) {
      await this.#gap(
        `Tables left the publication: changes of ${
          existing.map(({ name }) => name).join(", ")
        } are not read until you add them to "${publication}" again`,
      );
    }
    if (existing.length === left.length) return;
    this.#log.warn(
      "Tables left the publication: if they are created again, their changes are not read",
      { publication, tables: left.join(", ") },
    );
  }

  /** A table that left and came back between two checks has a new entry. So has one with a new filter. */
  async #reportReturned(
    sql: Sql,
    publication: string,
    added: readonly string[],
  ): Promise<void> {
    const entries = await sql<{ id: number; entry: number; name: string }[]>`
      select prrelid::bigint::float8 as id, r.oid::bigint::float8 as entry, prrelid::regclass::text as name
      from pg_publication_rel r join pg_publication p on p.oid = prpubid
      where pubname = ${textParameter(sql, publication)}
        and to_jsonb(r) ->> 'prqual' is null and to_jsonb(r) ->> 'prattrs' is null`;
    const returned = entries.filter(({ id, entry, name }) =>
      (this.#entries.get(id) ?? entry) !== entry && !added.includes(name)
    );
    if (returned.length > 0 && !this.#options.existing_rows) {
      await this.#gap(
        `Tables left the publication and came back: changes of ${
          returned.map(({ name }) => name).join(", ")
        } from the time outside of "${publication}" are lost`,
      );
    }
    this.#entries = new Map(entries.map(({ id, entry }) => [id, entry]));
  }

  #gap(what: string): Promise<void> {
    return this.report({ kind: "gap", id: `${this.#round} ${what}`, what });
  }

  /** Runs the statements of the plan. Returns their failure if the source can read without them. */
  async #run(
    sql: Sql,
    { statements, canWait, added }: PublicationPlan,
  ): Promise<string[]> {
    if (statements.length === 0) return [];
    try {
      await sql.unsafe([lockTimeoutSql, ...statements].join(";"));
      return [];
    } catch (error) {
      if (!canWait) throw error;
      const missing = added.join(", ") || "generated columns";
      return [
        `Cannot add ${missing} to publication "${this.#slot}". The source reads the rest, and tries again. ` +
        serverFault(this.#options, error).message,
      ];
    }
  }

  async #check(sql: Sql): Promise<void> {
    const plan = await planPublication(sql, this.#options, this.#slot, true);
    await this.follow(sql, plan, true);
  }

  async #loadKeys(sql: Sql): Promise<void> {
    const keys = await sql<{ id: number; columns: string[] }[]>`
      select conrelid::bigint::float8 as id, json_agg(attname) as columns
      from pg_constraint
      join pg_class c on c.oid = conrelid
      join pg_attribute on attrelid = conrelid and attnum = any(conkey)
      where contype = 'p' and relpersistence = 'p'
      group by conrelid`;
    // A dropped table keeps its entry, because its changes may still be unread.
    for (const { id, columns } of keys) this.primaryKeys.set(id, columns);
  }
}

/** An error with a cause comes from the server, as for a login that it no longer takes. */
function isMisfit(error: unknown): boolean {
  return hasCode(error, Code.FailedPrecondition) && !(error as Error).cause;
}
