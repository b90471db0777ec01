/** The calls of a `Move` that only ask the target, and so are the same for each source. */
import { rowNumberName } from "../../../core/records/table_change.ts";
import { Application } from "./fitness/application.ts";
import type {
  Fitness,
  Guard,
  MirrorLedger,
  MoveEnd,
  MoveSettings,
  Note,
  Obstacle,
  Snapshot,
} from "../../shared/cutover/move.ts";
import { type Settings, wordsOf } from "../database.ts";
import { settingsNote } from "../mirror/application_settings.ts";
import { literal } from "../mirror/sql_names.ts";
import type { SinkOptions } from "../definition.ts";
import { computeAgain } from "./computed_values.ts";
import { cutoverLockTimeoutMs } from "./limits.ts";
import { replicaSql, TargetSide } from "./target_side.ts";
import { TargetSwitch } from "./target_switch.ts";
import { WriteGuard } from "./write_guard.ts";

/** The stored form. Later versions must read it. */
const notesSql = `
  create table if not exists conveyor.cutover_notes (
    mirror text, name text, note text not null, primary key (mirror, name)
  )`;

/** The name of the note with what `analyze` has seen. */
const analyzedNote = "analyzed";

export abstract class TargetMove {
  protected readonly target: TargetSide;
  protected readonly switch: TargetSwitch;
  protected readonly application: Application;
  readonly #guard: WriteGuard;
  /** True if this run may change the target, and the mirror may still lack the settings. */
  #mustShare = false;

  constructor(
    { options, stage }: MoveEnd<SinkOptions>,
    settings: MoveSettings,
  ) {
    this.target = new TargetSide(options, stage);
    this.switch = new TargetSwitch(this.target);
    this.#guard = new WriteGuard(this.target);
    this.application = new Application(this.target, settings);
  }

  fitness(): Promise<Fitness> {
    return Promise.resolve(this.application.fitness);
  }

  async lock(): Promise<string | undefined> {
    const pid = await this.target.answer(this.target.lock());
    this.#mustShare = pid === undefined;
    // After a switch the source may be gone.
    this.target.settings = JSON.parse(await this.note(settingsNote) ?? "{}");
    return pid === undefined
      ? pid
      : `another cutover (PID ${pid} at the target)`;
  }

  async note(name: string): Promise<string | undefined> {
    const target = this.target, { sql, mirror } = target;
    if (!await target.answer(target.has("cutover_notes"))) return;
    const [row] = await target.answer(sql.unsafe(
      `select note from conveyor.cutover_notes where mirror = ${
        literal(mirror)
      } and name = ${literal(name)}`,
    ));
    return row?.note;
  }

  async keepNote(note: Note): Promise<void> {
    const target = this.target;
    await target.answer(
      target.sql.unsafe(`${replicaSql}; ${this.#noteSql(note)}`).simple(),
    );
  }

  /** A new column has a new number, also if it takes the name of a dropped one. */
  async ledger(): Promise<MirrorLedger> {
    const target = this.target, { sql, mirror } = target;
    const [row] = await target.answer(sql<MirrorLedger[]>`
      select
        (select coalesce(max(position), '') from conveyor.mirrors where mirror = ${mirror}) as position,
        coalesce(json_object_agg(name, concat_ws(' ', origin, since, lost_changes)), '{}') as copies,
        coalesce(json_object_agg(name, c.oid || (
          select md5(string_agg(concat_ws(' ', attnum, attname, atttypid, atttypmod), ',' order by attnum))
          from pg_attribute where attrelid = c.oid and not attisdropped
        )), '{}') as shapes
      from conveyor.mirror_tables join pg_class c on c.oid = to_regclass(target),
        concat(relnamespace::regnamespace, '.', relname) as name
      where mirror = ${mirror}
        and not exists(select from pg_attribute where attrelid = c.oid and attname = ${rowNumberName})`);
    return row!;
  }

  guard(): Promise<void> {
    return this.target.answer(this.#guard.create());
  }

  guarded(): Promise<Guard> {
    return this.target.answer(this.#guard.read());
  }

  unguard(isExpected: boolean, answerMs?: number): Promise<readonly string[]> {
    return this.#guard.remove(isExpected, answerMs);
  }

  async unanalyzed(): Promise<readonly string[]> {
    const before = JSON.parse(await this.note(analyzedNote) ?? "{}");
    const now = await this.#analyzable();
    return Object.keys(now).filter((name) => now[name] !== before[name]);
  }

  async analyze(tables?: readonly string[]): Promise<readonly string[]> {
    const now = await this.#analyzable();
    const scripts = (tables ?? Object.keys(now)).map((it) => `analyze ${it}`);
    try {
      await this.target.runEach(scripts, cutoverLockTimeoutMs);
    } catch (error) {
      return [
        `Cannot gather statistics: ${
          wordsOf(error)
        }. Run at the target: ANALYZE;`,
      ];
    }
    await this.keepNote({ name: analyzedNote, text: JSON.stringify(now) });
    return [];
  }

  unseal(): Promise<void> {
    return this.switch.unseal();
  }

  unvalidated(): Promise<readonly string[]> {
    return this.switch.unvalidated();
  }

  validate(key: string): Promise<Obstacle | undefined> {
    return this.switch.validate(key);
  }

  finish(): Promise<void> {
    return this.target.answer(this.target.finish());
  }

  /** Gives this run the application's settings. Unless it is a check, the mirror gets them too, once it has a ledger. */
  protected async adopt(settings: Settings): Promise<void> {
    const target = this.target, text = JSON.stringify(settings);
    target.settings = settings;
    if (!this.#mustShare) return;
    const before = await this.note(settingsNote);
    if (text !== before) {
      if (!await target.answer(target.has("mirrors"))) return;
      // The mirror reads the note when it finds that it was overtaken.
      await target.answer(target.change(async (sql) => {
        await sql.unsafe(this.#noteSql({ name: settingsNote, text })).simple();
        // After a later change, the source too keeps its old values.
        if (!before) await computeAgain(sql, target.mirror);
      }));
    }
    this.#mustShare = false;
  }

  #noteSql({ name, text }: Note): string {
    const values = [this.target.mirror, name, text].map(literal);
    return `${notesSql}; insert into conveyor.cutover_notes values (${values})
      on conflict (mirror, name) do update set note = excluded.note`;
  }

  /** For each mirrored table, a text that changes with all that needs statistics of its own. */
  async #analyzable(): Promise<Snapshot> {
    const target = this.target;
    const [row] = await target.answer(target.sql.unsafe(`
      select coalesce(json_object_agg(target, md5(array(
        select concat(relfilenode, ' ', relnatts) from pg_class where oid = any(family)
        union all select indexrelid::text from pg_index where indrelid = any(family)
        union all select oid::text from pg_statistic_ext where stxrelid = any(family) order by 1
      )::text)), '{}') as tables
      from conveyor.mirror_tables, to_regclass(target) id_of,
        lateral (select array(select id_of::oid union select relid from pg_partition_tree(id_of)) as family) f
      where id_of is not null and mirror in (${
        target.ownNames.map(literal)
      })`));
    return row!.tables;
  }
}
