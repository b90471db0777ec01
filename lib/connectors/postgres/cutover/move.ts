/** Moves a database from the source of a mirror to its target, for `cutover`. */
import type { SourceTable } from "../../../core/records/table_change.ts";
import type {
  Activity,
  Comparison,
  Freezing,
  MirroredTable,
  MirrorLedger,
  Move,
  MoveEnd,
  MoveSettings,
  Obstacle,
  OpenMove,
  Seal,
  Snapshot,
} from "../../shared/cutover/move.ts";
import { disconnect, misfit, wordsOf } from "../database.ts";
import { type SinkOptions, slotOf, type SourceOptions } from "../definition.ts";
import { liftedAdvice, liftedKeys } from "../mirror/lifted_keys.ts";
import { defaultTemplate } from "../mirror/sql_names.ts";
import { hasSlot } from "../changes/slot.ts";
import type { Look } from "./fitness/application.ts";
import { sourceSight } from "./fitness/source_sight.ts";
import { copyLargeObjects, copyTable, largeObjectTrials } from "./copies.ts";
import { type Coverage, coverageOf, hidesData, without } from "./coverage.ts";
import { Dumps, tableKey } from "./dumps.ts";
import { hasFollowed, tableObstacles, warningsOf } from "./findings.ts";
import { freezing, setFrozen } from "./freeze.ts";
import { liftedWarnings, withLateSteps } from "./late_objects.ts";
import { oldRows } from "./old_rows.ts";
import { rehearseSource, rehearseViews } from "./rehearsal.ts";
import { loginsOf } from "./roles.ts";
import { keptName } from "./schema/plan.ts";
import { quotedName } from "./schema/sql_text.ts";
import type { SchemaPair, Side } from "./schema_pair.ts";
import { shortfalls } from "./shortfalls.ts";
import {
  sequenceValues,
  type SourceRelation,
  SourceSide,
} from "./source_side.ts";
import { type SourceSettings, sourceSettings } from "./source_settings.ts";
import { differenceOf, keptWarning } from "./steps.ts";
import { TargetMove } from "./target_move.ts";
import { copyTrial, refreshSql } from "./trials.ts";
import { writeMark, writtenSince } from "./write_marks.ts";

const largeObjects = "large objects";
/** The name of a note. After the switch, writes to these relations still do not count. */
const leftOutNote = "left out";

export const openMove: OpenMove<SourceOptions, SinkOptions> = (...parts) =>
  new PostgresMove(...parts);

class PostgresMove extends TargetMove implements Move {
  readonly #from: MoveEnd<SourceOptions>;
  readonly #settings: MoveSettings;
  readonly #source: SourceSide;
  readonly #dumps: Dumps;
  readonly #hidesData: boolean;
  /** The sum of the source's schema at the last survey. */
  #surveyed = "";
  #application: SourceSettings | undefined;
  /** The results of the last comparison. */
  #pair!: SchemaPair;
  #copies: readonly SourceRelation[] = [];
  #filled: readonly Pick<SourceTable, "schema" | "name">[] = [];
  #logins: readonly string[] = [];
  #views: readonly string[] = [];
  /** The tables that have no rows, and that nothing would bring a row of. */
  #empty: string[] = [];
  #leftOut: readonly string[] = [];
  /** The definitions of the objects that were created since then. */
  #fresh = new Map<string, string>();

  constructor(
    source: MoveEnd<SourceOptions>,
    target: MoveEnd<SinkOptions>,
    settings: MoveSettings,
  ) {
    super(target, settings);
    if (settings.sequences?.length) {
      throw misfit(
        "Cannot cut over with --sequence: from PostgreSQL, each sequence gets the source's value. Remove the flag",
      );
    }
    if ((target.options.table || defaultTemplate) !== defaultTemplate) {
      throw misfit(
        'Cannot cut over: the option "table" gives the tables other names than the application knows',
      );
    }
    this.#from = source;
    this.#settings = settings;
    this.#hidesData = hidesData(source.options, settings.hasFunctions);
    this.#source = new SourceSide(source.options);
    this.#dumps = new Dumps(this.#source, this.target, settings);
  }

  async sealed(): Promise<Seal | undefined> {
    const seal = await this.target.answer(this.target.sealed());
    const { options, stage } = this.#from;
    const leftOut = seal && await this.note(leftOutNote);
    if (leftOut) await this.#skip(JSON.parse(leftOut));
    return seal &&
      { ...seal, isFinal: seal.isFinal || !await hasSlot(options, stage) };
  }

  async survey(): Promise<void> {
    this.#application ??= await sourceSettings(
      this.#from.options,
      this.target.options,
      this.#settings.leaveOut,
    );
    // The mirror may need them to catch up.
    await this.adopt(this.#application.settings);
    this.#surveyed = await this.#dumps.sourceSum();
  }

  async compare(
    tables: readonly MirroredTable[],
  ): Promise<Comparison | undefined> {
    const source = this.#source, target = this.target;
    if (tables.length === 0) {
      throw misfit("Cannot cut over: the mirror has no table with a key");
    }
    await this.adopt(this.#application!.settings);
    await this.#skip([]);
    const all = await source.answer(source.tables());
    const named = coverageOf(
      all,
      tables,
      source.options,
      this.#settings.hasFunctions,
    );
    const { pair, sides, selection, sourceSum, obstacles, warnings } =
      await this.#dumps.compare(tables, named.copies, this.#fresh);
    const stays = (table: Pick<SourceTable, "schema" | "name">) =>
      selection.leftOut.has(tableKey(table));
    const coverage = without(
      named,
      stays,
      (table) => selection.isWaived(tableKey(table)),
    );
    const mirrored = tables.find(stays);
    if (mirrored) {
      throw misfit(
        `Cannot leave out the ${
          tableKey(mirrored)
        }, because the pipeline mirrors it. Add it to the option "exclude" of the source`,
      );
    }
    await this.#skip(selection.relations);
    if (sourceSum !== this.#surveyed) return undefined;
    if (!tables.every((table) => hasFollowed(pair, table))) return undefined;
    if (pair.respelled.length > 0) {
      await target.answer(target.remember(target.sql, pair.respelled));
    }
    const old = await oldRows(source, target, tables);
    const steps = [
      ...this.#application!.steps,
      ...old.steps,
      ...withLateSteps(pair.steps, pair.wanted),
    ];
    this.#pair = { ...pair, steps };
    this.#copies = coverage.copies;
    this.#filled = [...tables, ...coverage.copies];
    this.#logins = loginsOf(selection);
    this.#fresh = new Map();
    const filled = await source.answer(source.filledViews());
    this.#views = pair.wanted.filter(({ kind, name }) =>
      kind === "MATERIALIZED VIEW" && filled.has(name)
    ).map(({ name }) => name);
    const lifted = await target.answer(liftedKeys(target.sql, target.mirror));
    return {
      ...await source.answer(this.#dataOf(coverage, sides[0])),
      differences: steps.map(differenceOf),
      obstacles: [
        ...obstacles,
        ...old.obstacles,
        ...tableObstacles(pair, tables, coverage),
      ],
      views: this.#views,
      warnings: [
        ...warnings,
        ...this.#application!.warnings,
        ...warningsOf(pair, ...sides),
        ...liftedWarnings(lifted, pair.wanted),
        ...await source.answer(source.warnings()),
      ],
    };
  }

  async mend(index: number): Promise<readonly string[]> {
    const step = this.#pair.steps[index]!;
    const warnings = await this.switch.mend(step);
    const application = this.#application!;
    const steps = application.steps.filter((it) => it !== step);
    this.#application = { ...application, steps };
    for (const key of step.creates) {
      this.#fresh.set(key, this.#pair.texts.get(key)!);
    }
    return warnings;
  }

  async rehearse(): Promise<readonly Obstacle[]> {
    const source = this.#source, target = this.target;
    const denied = await source.answer(
      rehearseSource(source, this.#from.stage, !this.#hidesData),
    );
    const isOwn = (await target.answer(target.created()))
      .some(({ key }) => key === `rows of ${largeObjects}`);
    const large = this.#hidesData ? [] : await source.answer(
      largeObjectTrials(source.sql, this.#settings.hasOwners, isOwn),
    );
    const failed = denied.concat(
      await this.switch.rehearse({
        steps: this.#pair.steps,
        look: await this.#look(),
        sequences: await source.answer(sequenceValues(source.sql)),
        copies: [...this.#copies.map(copyTrial), ...large],
        views: this.#views,
      }),
    );
    const views = this.#settings.isSwitch ? [] : this.#views;
    if (failed.length > 0 || views.length === 0) return failed;
    return await target.answer(
      rehearseViews(source, target, views, this.#copies, this.#pair.wanted),
    );
  }

  /** The differences can still bring each right and each sequence. */
  foresee(): Promise<readonly Obstacle[]> {
    return Promise.resolve([]);
  }

  activity(): Promise<Activity> {
    return this.#source.answer(this.#source.activity());
  }

  async snapshot(only?: readonly string[]): Promise<Snapshot> {
    const schema = await this.#dumps.sourceSum();
    const read = only?.concat(this.#empty);
    const rest = await this.#source.answer(this.#source.snapshot(read));
    const large = this.#hidesData
      ? ""
      : await this.#source.answer(this.#source.largeObjectSum());
    return { ...rest, [largeObjects]: large, "the schema": schema };
  }

  mark(): Promise<string> {
    return this.#source.answer(writeMark(this.#source.sql));
  }

  writtenSince(mark: string): Promise<readonly string[]> {
    return this.#source.answer(writtenSince(this.#source.sql, mark));
  }

  freezing(): Promise<Freezing> {
    return this.#source.answer(freezing(this.#source.sql, this.#from.options));
  }

  setFrozen(isFrozen: boolean): Promise<void> {
    return setFrozen(this.#source.options, isFrozen);
  }

  sizes(names: readonly string[]): Promise<readonly number[]> {
    return this.#source.answer(this.#source.sizes(
      names.map((name) => name === largeObjects ? "pg_largeobject" : name),
    ));
  }

  /** The mirror does not notice if its publication omits a kind of change for a while. */
  override async ledger(): Promise<MirrorLedger> {
    const source = this.#source, { options, stage } = this.#from;
    const ledger = await super.ledger();
    const [publication] = await source.answer(source.sql`
      select xmin::text as "the publication" from pg_publication
      where pubname = ${options.publication ?? slotOf(options, stage)}`);
    return { ...ledger, shapes: { ...ledger.shapes, ...publication } };
  }

  copy(name: string): Promise<readonly string[]> {
    const source = this.#source.sql, target = this.target;
    const table = this.#copies.find(({ sqlName }) => sqlName === name);
    const copy = async () => {
      const key = `rows of ${name}`;
      const isOwn = (await target.created()).some((each) => each.key === key);
      const kept = `conveyor.${
        keptName(table?.name ?? "", await target.takenNames())
      }`;
      return await target.change(async (sql) => {
        await target.remember(sql, [{ key }]);
        if (table) {
          const keeps = await copyTable(
            source,
            sql,
            table,
            isOwn ? undefined : kept,
          );
          return keeps ? [keptWarning(kept)] : [];
        }
        await copyLargeObjects(source, sql, this.#settings.hasOwners, isOwn);
        return [];
      });
    };
    return copy().catch((error) => {
      throw misfit(`Cannot copy ${name}: ${wordsOf(error)}`);
    });
  }

  async refresh(name: string): Promise<void> {
    await this.target.answer(
      this.target.sql.unsafe(
        `${refreshSql(name, this.target)}; analyze ${name}`,
      ).simple(),
    );
  }

  async seal(snapshot: Snapshot): Promise<number> {
    const values = await this.#source.answer(sequenceValues(this.#source.sql));
    await this.keepNote({
      name: leftOutNote,
      text: JSON.stringify(this.#leftOut),
    });
    await this.switch.seal(
      this.#pair.steps,
      values,
      snapshot,
      await this.#look(true),
    );
    return values.length;
  }

  async shortfalls(): Promise<readonly string[]> {
    const target = this.target;
    const claims = await target.claims();
    if (!claims.some(({ mirror }) => mirror === target.mirror)) {
      return await this.switch.shortfalls();
    }
    return [
      ...await shortfalls(this.#source.sql, target.sql),
      ...liftedAdvice(await liftedKeys(target.sql, target.mirror)),
    ];
  }

  async close(): Promise<void> {
    this.#dumps.close();
    await Promise.all([this.#source.sql, this.target.sql].map(disconnect));
  }

  async #look(isSeal = false): Promise<Look> {
    const { appRoles = [] } = this.#settings;
    const isNamed = appRoles.length > 0,
      roles = isNamed ? appRoles : this.#logins;
    return await this.application.lookFor({
      source: await sourceSight(
        this.#from.options,
        roles,
        this.#pair.wanted,
        isNamed,
      ),
      filled: this.#filled.map(({ schema, name }) => (
        { schema, name, fullName: name, columns: [], key: [] }
      )),
    }, isSeal);
  }

  #skip(names: readonly string[]): Promise<void> {
    return this.#source.answer(this.#source.skip(this.#leftOut = names));
  }

  /** Only data that the source has is copied or missed. */
  async #dataOf(
    coverage: Coverage,
    { unreadable, user }: Side,
  ): Promise<Pick<Comparison, "copies" | "omissions">> {
    const source = this.#source, omissions = [...coverage.omissions];
    const copies = coverage.copies.map(({ sqlName }) => sqlName);
    const unread = new Set(unreadable.map(tableKey));
    this.#empty = [];
    for (const table of coverage.unnamed) {
      if (!await source.hasRows(table)) {
        this.#empty.push(table.sqlName);
        continue;
      }
      const reason = unread.has(tableKey(table))
        ? `The source's user may not read it. To move it, run there: GRANT USAGE ON SCHEMA ${
          quotedName(table.schema)
        } TO ${quotedName(user)}; GRANT SELECT ON ${table.sqlName} TO ${
          quotedName(user)
        };`
        : "It has rows, and the pipeline does not mirror it";
      omissions.push({ object: `table ${table.sqlName}`, reason });
    }
    if (await source.hasRows({ from: "pg_largeobject_metadata" })) {
      const reason = "They could have what the pipeline hides";
      if (this.#hidesData) omissions.push({ object: largeObjects, reason });
      else copies.push(largeObjects);
    }
    return { copies, omissions };
  }
}
