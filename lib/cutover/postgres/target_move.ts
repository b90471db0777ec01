/** The calls of a `Move` that only ask the target, and so are the same for each source. */
import { rowNumberName } from "../../data/table_change.ts";
import { Application } from "./fitness/application.ts";
import type {
  Fitness,
  MirrorLedger,
  MoveEnd,
  MoveSettings,
  Note,
  Obstacle,
} from "../move.ts";
import type { SinkOptions } from "../../builtin/postgres/definition.ts";
import { TargetSide } from "./target_side.ts";
import { TargetSwitch } from "./target_switch.ts";

/** The stored form. Later versions must read it. */
const notesSql = `
  create table if not exists conveyor.cutover_notes (
    mirror text, name text, note text not null, primary key (mirror, name)
  )`;

export abstract class TargetMove {
  protected readonly target: TargetSide;
  protected readonly switch: TargetSwitch;
  protected readonly application: Application;

  constructor(
    { options, stage }: MoveEnd<SinkOptions>,
    settings: MoveSettings,
  ) {
    this.target = new TargetSide(options, stage);
    this.switch = new TargetSwitch(this.target);
    this.application = new Application(this.target, settings);
  }

  fitness(): Promise<Fitness> {
    return Promise.resolve(this.application.fitness);
  }

  async lock(): Promise<string | undefined> {
    const pid = await this.target.answer(this.target.lock());
    return pid === undefined
      ? pid
      : `another cutover (PID ${pid} at the target)`;
  }

  async note(name: string): Promise<string | undefined> {
    const target = this.target, { sql, mirror } = target;
    if (!await target.answer(target.has("cutover_notes"))) return;
    const [row] = await target.answer(sql`
      select note from conveyor.cutover_notes where mirror = ${mirror} and name = ${name}`);
    return row?.note;
  }

  async keepNote({ name, text }: Note): Promise<void> {
    const target = this.target, { sql, mirror } = target;
    await target.answer(sql.unsafe(notesSql));
    await target.answer(sql`
      insert into conveyor.cutover_notes values (${mirror}, ${name}, ${text})
      on conflict (mirror, name) do update set note = excluded.note`);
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
}
